#pragma once
#include <algorithm>
#include <cstdint>

#include "base/util/check.h"
#include "base/util/types.h"

namespace weir {

/// Limits a queue in time: it says how many bytes may be under way so that none waits much longer than `queue_time`.
/// That is the rate at which they end, multiplied by that time. Pure.
///
/// The window grows while work ends early, and shrinks while it ends late. Time that work would also take without a
/// queue, its base, does not count. So a far replica or a disk with a high latency still reaches its full rate.
class TimedWindow {
 public:
  struct Limits {
    uint64_t least_bytes, first_bytes, most_bytes;
    Duration queue_time, base_max;
  };
  /// A window that was not needed for so long no longer tells what the rate is.
  static constexpr Duration kUnusedAfter = 1s;
  static constexpr Duration kStarvedAfter = 3s;

  explicit TimedWindow(const Limits& limits) : limits_(limits), bytes_(limits.first_bytes) {}

  void began(uint64_t bytes, MonoTime now) {
    if (under_way_ == 0) wide_at_ = now;
    if (now - used_at_ > kUnusedAfter) bytes_ = std::min(bytes_, std::max(limits_.first_bytes, 2 * under_way_));
    under_way_ += bytes;
    if (2 * under_way_ >= bytes_) used_at_ = now;
  }

  /// Work that took no time says nothing about the queue.
  void ended(uint64_t bytes, MonoTime began, MonoTime now) {
    CHECK(bytes <= under_way_, "more has ended than had begun", bytes, under_way_);
    if (2 * under_way_ >= bytes_) used_at_ = now;
    under_way_ -= bytes;
    const Duration took = now - began;
    if (took == Duration{0} || (took < target() && used_at_ < began)) return;
    const double early = std::chrono::duration<double>(target() - took) / std::max(target(), took);
    const double next = std::max(0.0, static_cast<double>(bytes_) + early * static_cast<double>(bytes));
    bytes_ = std::clamp(static_cast<uint64_t>(next), limits_.least_bytes, limits_.most_bytes);
    if (bytes_ > 2 * limits_.least_bytes) wide_at_ = now;
  }

  /// Learns the base from work that has ended. Only work that began `alone` can raise it.
  void measured(Duration took, bool alone) {
    if (took == Duration{0} || (took > base_ && !alone)) return;
    base_ = took < base_ ? took : std::min(base_ + (took - base_) / 4, limits_.base_max);
  }
  /// Whether the window has been near its least for long. Then the base may have risen while work never paused.
  bool is_starved(MonoTime now) const { return now - wide_at_ > kStarvedAfter; }

  uint64_t bytes() const { return bytes_; }
  uint64_t under_way() const { return under_way_; }
  Duration base() const { return base_; }
  Duration target() const { return 2 * base_ + limits_.queue_time; }

 private:
  Limits limits_;
  uint64_t bytes_, under_way_ = 0;
  Duration base_{0};
  MonoTime used_at_{INT64_MIN / 2};  // when at least half of it was last in use
  MonoTime wide_at_{INT64_MIN / 2};  // when it was last not near its least
};

}  // namespace weir
