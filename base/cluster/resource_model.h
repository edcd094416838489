#pragma once
#include <array>
#include <cstdint>

#include "base/cluster/flow_limits.h"
#include "base/util/types.h"

namespace weir {

/// What a disk or a link has shown lately. Zero is unknown.
struct ResourceFigures {
  Duration latency{0};            // how long a little work takes if it waits for nothing
  uint64_t bytes_per_second = 0;  // it may deliver more if it has room

  uint64_t bytes_in(Duration time) const {
    return static_cast<uint64_t>(static_cast<double>(bytes_per_second) * std::chrono::duration<double>(time).count());
  }
};

/// Says what a disk, a link or a lane of requests delivers, how long it takes, and so how much may be under way. Pure.
///
/// The rate is the highest of the last three intervals. An interval is as long as the queue may be, so a window that is
/// too small delivers more than itself in that time, and grows.
///
/// The latency is the median of the last three measurements without a queue. A busy disk has none, so when the
/// figure expires or the rate halves, its user lets it drain and sends a **probe**.
class ResourceModel {
 public:
  explicit ResourceModel(const flow::Resource& limits) : limits_(limits), window_(limits.first_bytes) {}

  /// Call it when work begins or ends: `delivered` bytes have just ended, and `under_way` remain.
  void progress(uint64_t delivered, uint64_t under_way, MonoTime now);
  /// A little work that waited for nothing took that long.
  void measured(Duration took, MonoTime now);
  /// For a resource whose latency others measure.
  void told(Duration latency);
  bool needs_probe(MonoTime now) const;
  /// The probe is under way, so other work may follow it.
  void probe_began(MonoTime now);

  const ResourceFigures& figures() const { return figures_; }
  Duration latency() const { return figures_.latency; }
  /// How long a piece of work may take without waiting for another.
  Duration pipe_time() const { return limits_.trips * latency(); }
  /// What may be under way, so that it waits for about the queue time.
  uint64_t window() const { return window_; }
  /// What may be under way if it should hardly wait at all.
  uint64_t pipe_bytes() const;
  /// Whether it has lately been busy for most of an interval.
  bool is_saturated(MonoTime now) const { return now < saturated_until_; }

 private:
  static constexpr MonoTime kNever{INT64_MIN / 2};
  struct Interval {
    MonoTime began = kNever;
    Duration busy{0};
    uint64_t delivered = 0, most_under_way = 0;
  };
  Duration interval_time() const { return pipe_time() + limits_.queue_time; }
  void end_interval(MonoTime now);
  void set_window();

  flow::Resource limits_;
  ResourceFigures figures_;
  uint64_t window_;
  Interval interval_;
  MonoTime progress_at_ = kNever, saturated_until_ = kNever;
  bool is_busy_ = false;
  MonoTime full_at_ = kNever;            // the end of the last interval in which the window was the limit
  std::array<uint64_t, 3> rates_{};      // the newest first
  std::array<Duration, 3> latencies_{};  // likewise
  MonoTime measured_at_ = kNever, probed_at_ = kNever;
  uint64_t best_rate_ = 0;  // since the last probe
};

}  // namespace weir
