#include "broker/diagnosis/health/resource_trends.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/duration.h"

namespace weir::broker::health {
namespace {

constexpr std::array<int64_t, 3> kLooksPerStep{1, 10, 120};
constexpr size_t kStepsOfTrend = 3;
constexpr int64_t kPeakLooks = 360, kNearlyFullPercent = 90;
/// How many steps ahead the end must lie to be a problem: of a resource that is half used, and of any other.
constexpr double kHorizonSteps = 120, kShortHorizonSteps = 60;
/// A disk that has only begun to fill is a note while it has room for more steps than this.
constexpr double kBurstSteps = 30;

int64_t percent_of(int64_t used, int64_t limit) {
  return static_cast<int64_t>(100 * static_cast<double>(used) / static_cast<double>(limit));
}

void follow(ResourceTrends::Trend& t) {
  const int64_t used = t.usage.used, limit = t.usage.limit;
  const int64_t before = t.samples[0].empty() ? 0 : t.samples[0].back();
  if (t.looks - t.peak_look > kPeakLooks) t.peak = 0;
  // A peak at which the resource was nearly gone is no usual level.
  if (before - used > limit / 100 && percent_of(before, limit) < kNearlyFullPercent) {
    t.peak = before + (before - used) / 4;
    t.peak_look = t.looks;
  }
  // A problem ends only when the end is twice as far away, so that it does not flap.
  const bool ran_out = std::exchange(t.runs_out, false);
  const double horizon = (used >= limit / 2 ? kHorizonSteps : kShortHorizonSteps) * (ran_out ? 2 : 1);
  const double burst_steps = kBurstSteps * (ran_out && !t.may_be_burst ? 2 : 1);
  t.may_be_burst = t.usage.name == ResourceTrends::kDisk;
  t.left_ms.reset();
  for (size_t scale = 0; scale < t.samples.size(); ++scale) {
    std::vector<int64_t>& samples = t.samples[scale];
    if (t.looks % kLooksPerStep[scale] == 0) samples.push_back(used);
    if (samples.size() > kStepsOfTrend + 1) samples.erase(samples.begin());
    if (samples.size() <= kStepsOfTrend || used < std::max(samples[kStepsOfTrend - 1], t.peak)) continue;
    int64_t growth = INT64_MAX;
    for (size_t i = 1; i < samples.size(); ++i) growth = std::min(growth, samples[i] - samples[i - 1]);
    if (growth <= 0) continue;
    const double steps = std::clamp(static_cast<double>(limit - used) / static_cast<double>(growth), 0.0, 1e9);
    const auto left_ms = static_cast<int64_t>(steps *
                                              static_cast<double>(kLooksPerStep[scale] * ResourceTrends::kStepMs));
    t.left_ms = std::min(t.left_ms.value_or(left_ms), left_ms);
    // What is far from its limit may only be warming up, unless it grows fast.
    if (steps > horizon || (scale > 0 && used < limit / 2)) continue;
    t.runs_out = true;
    t.may_be_burst &= scale == 0 && steps > burst_steps;
  }
  ++t.looks;
}

}  // namespace

std::string rough_time_left(int64_t left_ms) {
  const int64_t unit_ms = left_ms < 120'000 ? ResourceTrends::kStepMs : left_ms < 7'200'000 ? 60'000 : 3'600'000;
  return left_ms < unit_ms ? "" : duration_text(left_ms / unit_ms * unit_ms);
}

void ResourceTrends::look(const std::vector<service::Usage>& all) {
  std::map<std::string, Trend> before = std::exchange(trends_, {});
  for (const service::Usage& usage : all) {
    if (usage.limit <= 0) continue;
    trends_.insert(before.extract(usage.name));
    Trend& trend = trends_[usage.name];
    trend.usage = usage;
    trend.usage.used -= std::min(usage.used, usage.giving_way);
    follow(trend);
  }
}

void ResourceTrends::add_findings(BrokerId node, std::vector<service::Finding>& out) const {
  for (const auto& [name, t] : trends_) {
    if (name == kDisk && t.usage.giving_way > 0)
      out.push_back({.kind = kDiskGivingWay, .subject = std::to_string(node), .count = t.usage.giving_way});
    const int64_t percent = percent_of(std::min(t.usage.used, t.usage.limit), t.usage.limit);
    if (!t.runs_out && (percent < kNearlyFullPercent || name == kDisk)) continue;
    const std::string left = t.runs_out ? rough_time_left(t.left_ms.value_or(0)) : "";
    const std::string when = left.empty() ? "" : " in about " + left;
    out.push_back({.kind = "resource_running_out",
                   .subject = fmt::format("{}: {}", node, name),
                   .detail = fmt::format("Node {} runs out of {}{}: {} % is in use. {}", node, name, when, percent,
                                         t.usage.remedy),
                   .severity = t.may_be_burst ? service::Severity::info : service::Severity::warning,
                   .about = t.usage.about,
                   .next = t.usage.next});
  }
}

}  // namespace weir::broker::health
