#pragma once
#include <cstddef>

#include "base/util/types.h"

namespace weir::replication {

/// Decides when a follower sends its next fetch to one leader. Pure.
///
/// A leader can send records only while it has a fetch, and a response uses that up. Over a short link, the next fetch
/// is back in a moment. Over a long one it would take a round trip, so while records keep coming, the follower sends
/// fetches at even intervals without waiting for responses.
class FetchPace {
 public:
  /// On a fast disk, the fetch that acknowledges records is due within this time, and saves a poll.
  static constexpr Duration kGrace = 1ms;
  static constexpr Duration kLongRoundTrip = 8ms;
  static constexpr size_t kOpenMax = 4, kOpenOnLongLinkMax = 24;
  static constexpr int kPollsPerRoundTrip = 8, kReportsPerRoundTrip = 16;

  /// When a fetch is due, beside `open` ones that have no response yet; max: not before the next response. `has_news`:
  /// it has a position or credit that the leader does not know of.
  MonoTime next_fetch(size_t open, bool has_news) const;
  /// Whether fetches leave at intervals, so that many share the credit.
  bool fills_link() const { return round_trip_ >= kLongRoundTrip && sent_at_ < flows_until_; }

  void sent(MonoTime now) { sent_at_ = now; }
  void answered(bool has_records, MonoTime now);
  /// A fetch took that long, without its time at the leader. Only a leader that streams tells that.
  void measured(Duration round_trip);

 private:
  static constexpr MonoTime kLongAgo{INT64_MIN / 2};

  Duration round_trip_{0};
  MonoTime sent_at_ = kLongAgo, records_at_ = kLongAgo, flows_until_ = kLongAgo, grace_until_ = kLongAgo;
};

}  // namespace weir::replication
