#pragma once
#include <cstdint>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// quota.window.num and quota.window.size.seconds.
struct QuotaWindows {
  int32_t count = 11;
  Duration length = 1s;

  Duration all() const { return count * length; }
};

/// An amount per second, measured over recent windows as Kafka's `Rate` does.
class QuotaRate {
 public:
  explicit QuotaRate(QuotaWindows windows) : windows_(windows) {}

  void add(double amount, MonoTime now);
  /// How much more may be added before the rate exceeds `limit`; negative if it does.
  double room(double limit, MonoTime now) const;
  /// From when on the rate is within `limit` for certain, if nothing is added.
  MonoTime within(double limit, MonoTime now) const;
  bool idle(MonoTime now) const { return samples_.empty() || end_of(samples_.back()) <= now; }

 private:
  struct Sample {
    MonoTime first, last;
    double amount = 0;
  };
  MonoTime end_of(const Sample& sample) const { return sample.last + windows_.all(); }

  QuotaWindows windows_;
  std::vector<Sample> samples_;  // oldest first
};

/// The pause that makes up for a negative `room` at `limit` per second, in whole milliseconds that fit a response's
/// throttle_time_ms (Kafka: QuotaUtils.throttleTime).
Duration quota_delay(double room, double limit);

inline double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace weir::broker
