#include "broker/diagnosis/health/slowness.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace weir::broker::health {
namespace {

constexpr int64_t kSlownessWindowMs = 30'000, kSlownessBeginsMs = 15'000, kSlownessEndsMs = 10'000;
constexpr size_t kSlownessSamplesMin = 4;
constexpr int64_t kModestBytesPerMs = 4000;  // any sound disk or link moves so much

int64_t median_took_ms(auto samples) {
  std::ranges::sort(samples, {}, [](const auto& s) { return s.took_ms; });
  return samples[samples.size() / 2].took_ms;
}

}  // namespace

void Slowness::add(int64_t now_ms, int64_t took_ms, int64_t bytes) {
  if (took_ms >= floor_ms_ && took_ms <= bytes / kModestBytesPerMs) return;
  const bool was_high = high_ms(now_ms).has_value();
  samples_.push_back({now_ms, took_ms});
  while (now_ms - samples_.front().at_ms > kSlownessWindowMs) samples_.pop_front();
  if (samples_.size() >= kSlownessSamplesMin)
    usual_ms_ = std::min(usual_ms_.value_or(INT64_MAX), median_took_ms(samples_));
  std::vector<Sample> slow;
  std::ranges::copy_if(samples_, std::back_inserter(slow), [&](const Sample& s) { return s.took_ms >= floor_ms_; });
  const bool begins = slow.size() >= kSlownessSamplesMin && 2 * slow.size() >= samples_.size() &&
                      slow.back().at_ms == now_ms && now_ms - slow.front().at_ms >= kSlownessBeginsMs;
  // It takes less to go on than to begin, so that the problem does not flap.
  const bool continues = was_high && 4 * slow.size() >= samples_.size() && now_ms - slow.back().at_ms < kSlownessEndsMs;
  high_ms_ = begins || continues ? std::optional(median_took_ms(slow)) : std::nullopt;
}

void Slowness::forget() {
  samples_.clear();
  high_ms_.reset();
}

std::optional<int64_t> Slowness::high_ms(int64_t now_ms) const {
  return high_ms_ && now_ms - samples_.back().at_ms <= kSlownessWindowMs ? high_ms_ : std::nullopt;
}

}  // namespace weir::broker::health
