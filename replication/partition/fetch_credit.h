#pragma once
#include <algorithm>
#include <cstddef>

#include "base/util/types.h"

namespace weir::replication {

/// A node's memory for fetched records that are not on its disk yet. Its fetchers have equal shares.
struct FetchBudget {
  size_t bytes = 32 << 20;
  size_t fetchers = 0;  // that follow a partition

  size_t share() const { return std::max<size_t>(bytes / std::max<size_t>(fetchers, 1), 2); }
};

/// Decides how many bytes a follower asks one leader for. Credit is taken by a request, and returns when the response
/// has no use for it, or when its records are durable. A response may exceed its credit by a batch in sync and one of a
/// backlog. Pure.
///
/// A backlog is what the leader has committed without this replica. Nobody waits for it, so it may keep the link busy
/// for one request's time, and the disk for about kBacklogTime. Records that producers wait for queue behind no more.
class FetchCredit {
 public:
  static constexpr Duration kBacklogTime{100'000'000};
  static constexpr size_t kBacklogBytesMin = 1 << 20;

  struct Bytes {
    size_t all = 0;
    size_t backlog = 0;  // a part of `all`
  };
  struct Limits {
    size_t share = 0;          // this leader's part of the node's budget
    size_t request_bytes = 0;  // by the settings and the link's rate
    size_t parts = 2;          // a request takes one of them, because others are sent before it is answered
  };

  /// What the next request may ask for.
  Bytes available(const Limits& limits) const;
  /// Whether there is credit of a kind that no open request has, so that another one is worth sending.
  bool is_unused(const Limits& limits) const;

  void asked(const Bytes& bytes);
  /// That request has its response, or has failed.
  void answered(const Bytes& bytes);
  void received(const Bytes& bytes);
  /// Those bytes no longer wait for the disk, `took` after they were received.
  void written(const Bytes& bytes, Duration took, const Limits& limits);

 private:
  size_t backlog_window(const Limits& limits) const;

  Bytes asked_, unwritten_;
  size_t backlog_window_ = kBacklogBytesMin;  // what the disk writes in kBacklogTime
};

}  // namespace weir::replication
