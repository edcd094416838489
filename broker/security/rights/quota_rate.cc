#include "broker/security/rights/quota_rate.h"

#include <algorithm>
#include <cmath>

namespace weir::broker {

void QuotaRate::add(double amount, MonoTime now) {
  std::erase_if(samples_, [&](const Sample& sample) { return end_of(sample) <= now; });
  if (samples_.empty() || now - samples_.back().first >= windows_.length) samples_.push_back({now, now});
  samples_.back().last = std::max(samples_.back().last, now);
  samples_.back().amount += amount;
}

double QuotaRate::room(double limit, MonoTime now) const {
  double sum = 0;
  Duration span{0};
  for (const Sample& sample : samples_) {
    if (end_of(sample) <= now) continue;
    sum += sample.amount;
    span = std::max(span, now - sample.first);
  }
  // Windows in which the client did not exist yet count as empty ones.
  span += std::max<int64_t>(windows_.count - 1 - span / windows_.length, 0) * windows_.length;
  return limit * in_seconds(std::max<Duration>(span, 1ms)) - sum;
}

MonoTime QuotaRate::within(double limit, MonoTime now) const {
  double left = limit * in_seconds(windows_.all() - windows_.length);
  for (auto sample = samples_.rbegin(); sample != samples_.rend(); ++sample) {
    left -= sample->amount;
    if (left < 0) return std::max(now, end_of(*sample));
  }
  return now;
}

Duration quota_delay(double room, double limit) {
  if (room >= 0) return {};
  return std::chrono::milliseconds(limit > 0 ? std::llround(std::min<double>(-room / limit * 1000, INT32_MAX))
                                             : INT32_MAX);
}

}  // namespace weir::broker
