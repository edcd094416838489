#pragma once
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::replication {

/// Limits the bytes per second that a node replicates for replicas outside the ISR (KIP-73). Bytes are paid for after
/// they were sent, and a second's worth may be saved up. A state machine without I/O.
class Throttle {
 public:
  static constexpr int64_t kUnlimited = INT64_MAX;

  /// A new rate forgives what was sent at the old one.
  void set_rate(int64_t bytes_per_second);
  void spend(size_t bytes, MonoTime now);
  /// How long to wait before sending more.
  Duration delay(MonoTime now) const { return paid_at_ > now ? paid_at_ - now : Duration{0}; }
  /// How much of one partition to send at a time.
  int32_t portion_bytes() const { return static_cast<int32_t>(std::clamp<int64_t>(rate_ / 2, 1, INT32_MAX)); }

 private:
  int64_t rate_ = kUnlimited;
  MonoTime paid_at_{INT64_MIN / 2};
};

/// Which of one node's replicas of a topic are throttled.
class ThrottledReplicas {
 public:
  /// `entries`: "PARTITION:NODE" each, or only "*". Errors: invalid_config.
  static Result<ThrottledReplicas> parse(const std::vector<std::string>& entries, BrokerId node);
  bool contains(PartitionId partition) const { return all_ || partitions_.contains(partition); }

 private:
  bool all_ = false;
  std::set<PartitionId> partitions_;
};

}  // namespace weir::replication
