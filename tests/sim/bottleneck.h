#pragma once
#include <algorithm>
#include <cstdint>

#include "base/util/rng.h"
#include "base/util/types.h"

namespace weir::sim {

/// A disk or one direction of a link: it carries operations in the order of their arrival, at a limited rate. Each
/// then takes its latency, which delays no other.
class Bottleneck {
 public:
  /// Zero is unlimited.
  struct Rate {
    uint64_t bytes_per_second = 0;
    uint64_t operations_per_second = 0;

    Duration time_for(uint64_t bytes, uint64_t operations) const {
      return std::max(at(bytes_per_second, bytes), at(operations_per_second, operations));
    }
  };

  /// Queues one operation, and returns how long it takes from `now` on.
  Duration carry(uint64_t bytes, MonoTime now) {
    carried_bytes_ += bytes;
    free_at_ = std::max(free_at_, now) + rate.time_for(bytes, 1);
    return free_at_ - now + draw_latency();
  }
  uint64_t carried_bytes() const { return carried_bytes_; }

  Rate rate;
  Duration latency{0};
  int jitter_percent = 0;  // by which each latency may be shorter or longer

 private:
  Duration draw_latency() {
    const auto spread = 2 * static_cast<uint64_t>(jitter_percent) + 1;
    return latency * (100 - jitter_percent + static_cast<int>(random_.below(spread))) / 100;
  }
  static Duration at(uint64_t per_second, uint64_t amount) {
    return Duration(per_second == 0 ? 0 : static_cast<int64_t>(amount * 1'000'000'000 / per_second));
  }

  SplitMix64 random_{0};
  MonoTime free_at_{0};
  uint64_t carried_bytes_ = 0;
};

}  // namespace weir::sim
