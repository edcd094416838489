#pragma once
#include <cstddef>

#include "base/cluster/resource_model.h"
#include "base/util/types.h"

namespace weir::replication {

/// Decides when a follower sends its next fetch to one leader. Pure.
///
/// A leader can send records only while it has a fetch, and a response uses that up. Over a short link, the next fetch
/// is back in a moment. Over a long one it would take a round trip, so while records keep coming, the follower sends
/// fetches at even intervals without waiting for responses.
class FetchPace {
 public:
  explicit FetchPace(const ResourceModel& link) : link_(link) {}

  /// When a fetch is due, beside `open` ones that have no response yet; max: not before the next response. `has_news`:
  /// it has a position or credit that the leader does not know of.
  MonoTime next_fetch(size_t open, bool has_news) const;
  /// Whether fetches leave at intervals, so that many share the credit.
  bool fills_link() const { return link_.latency() >= flow::kLongRoundTrip && sent_at_ < flows_until_; }

  void sent(MonoTime now) { sent_at_ = now; }
  void answered(bool has_records, MonoTime now);

 private:
  static constexpr MonoTime kLongAgo{INT64_MIN / 2};

  const ResourceModel& link_;
  MonoTime sent_at_ = kLongAgo, records_at_ = kLongAgo, flows_until_ = kLongAgo, grace_until_ = kLongAgo;
};

}  // namespace weir::replication
