#pragma once
#include <cstdint>
#include <deque>
#include <optional>

namespace weir::broker::health {

/// Follows one latency, and says whether it has been high for a while. Pure; the times are on the monotonic clock.
///
/// It is high once half of the last 30 seconds' samples have reached the floor, over at least 15 seconds. So neither a
/// stall nor a hiccup now and then counts.
class Slowness {
 public:
  explicit Slowness(int64_t floor_ms) : floor_ms_(floor_ms) {}

  /// `bytes` were written meanwhile. A wait that they explain is load, and counts neither way.
  void add(int64_t now_ms, int64_t took_ms, int64_t bytes = 0);
  /// Drops the recent samples, because something else explains them.
  void forget();
  /// The median of the samples that reach the floor, while the latency is high.
  std::optional<int64_t> high_ms(int64_t now_ms) const;
  /// The lowest median so far.
  std::optional<int64_t> usual_ms() const { return usual_ms_; }

 private:
  struct Sample {
    int64_t at_ms, took_ms;
  };
  int64_t floor_ms_;
  std::deque<Sample> samples_;
  std::optional<int64_t> high_ms_, usual_ms_;
};

}  // namespace weir::broker::health
