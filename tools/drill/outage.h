#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "base/util/types.h"

namespace weir::drill {

/// Times of acknowledgements in ascending order, by partition.
using AckTimes = std::vector<std::vector<int64_t>>;

/// The longest time without an acknowledgement, in ms, that overlaps [from, to). `acks` are times in ascending order;
/// after the last one the time ends at `to`.
int64_t longest_silence(const std::vector<int64_t>& acks, int64_t from, int64_t to);

/// The longest silence among the partitions whose leader was hit, among the others, and among all.
struct Outage {
  std::optional<int64_t> led_ms, others_ms;  // none: there is no such partition
  int64_t all_ms = 0;
  template <class V>
  void fields(V& v) const {
    v.field("led_by_victim", led_ms).field("others", others_ms).field("all", all_ms);
  }
};
/// `led` marks the partitions whose leader was hit.
Outage outage_of(const AckTimes& acks, const std::vector<bool>& led, int64_t from, int64_t to);

/// A time during which at least one partition acknowledged nothing.
struct Stall {
  int64_t from_ms = 0, to_ms = 0;
  int64_t longest_ms = 0;  // of a single partition
  bool operator==(const Stall&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("from_ms", from_ms).field("to_ms", to_ms).field("longest_ms", longest_ms);
  }
};
/// The silences of at least `least_ms` between a partition's first acknowledgement and `now`, in order of time. Those
/// that overlap are joined.
std::vector<Stall> stalls_of(const AckTimes& acks, int64_t now, int64_t least_ms);

/// Acknowledged records in each complete step of time since the drill began.
struct Throughput {
  static constexpr int64_t kStepsMax = 600;
  int64_t step_ms = 100;
  std::vector<int64_t> records;
  template <class V>
  void fields(V& v) const {
    v.field("step_ms", step_ms).field("records", records);
  }
};
Throughput throughput_of(const AckTimes& acks, int64_t now, int records_per_ack);

}  // namespace weir::drill
