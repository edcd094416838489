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
/// On a link that is the limit, credit is **paced**: it is given a little more slowly than the link carries it, so that
/// no queue builds up. Responses cannot set that pace, because the fetches wait in the queue of the other direction.
///
/// Each leader may keep the disk busy for the same moment, so leaders that all have more get equal shares of it.
///
/// A backlog is what the leader has committed without this replica. It gets at most half of the share and of the link.
class FetchCredit {
 public:
  struct Bytes {
    size_t all = 0;
    size_t backlog = 0;  // a part of `all`
  };
  struct Limits {
    size_t share = 0;          // this leader's part of the node's budget
    size_t request_bytes = 0;  // by the settings
    size_t link_bytes = 0;     // for all open requests together
    uint64_t link_rate = 0;    // bytes per second; 0: the link is not the limit
    size_t disk_bytes = 0;     // for all that is asked for or unwritten
    size_t parts = 2;          // a request takes one of them, because others are sent before it is answered
  };

  /// What the next request may ask for.
  Bytes available(const Limits& limits, MonoTime now) const;
  /// From when on another request is worth sending for its credit alone; max: not before a response or a write.
  MonoTime unused_from(const Limits& limits, MonoTime now) const;

  void asked(const Bytes& bytes, const Limits& limits, MonoTime now);
  /// That request has failed, or has its response with `record_bytes`.
  void answered(const Bytes& bytes, size_t record_bytes);
  void received(const Bytes& bytes);
  /// Those bytes no longer wait for the disk.
  void written(const Bytes& bytes);
  /// However little a request asks for, it gets a whole batch. So it takes at least the credit for one.
  void expect_batch(size_t bytes) { batch_bytes_ = bytes; }

 private:
  MonoTime paced_until(const Limits& limits) const;

  Bytes asked_, unwritten_;
  size_t batch_bytes_ = 0;
  MonoTime asked_at_{0};
  double ahead_bytes_ = 0;        // how far it was ahead of the pace at that time
  bool leader_has_more_ = false;  // the last response has used most of its credit
};

}  // namespace weir::replication
