#include "processor/host/homes/job_spread.h"

#include <algorithm>
#include <utility>

namespace weir::processor::host {
namespace {

/// Nodes may differ by one job, or by one in so many.
constexpr int64_t kUnevenOneIn = 10;

int64_t jobs_at(const std::map<int32_t, int64_t>& counts, int32_t key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

}  // namespace

void JobSpread::add(HomeId home, int64_t jobs) {
  by_home_[home] += jobs;
  if (const auto leader = leaders_.find(home); leader != leaders_.end()) by_node_[leader->second] += jobs;
}

std::optional<HomeId> JobSpread::emptiest(std::optional<BrokerId> node) const {
  std::optional<HomeId> best;
  std::pair<int64_t, int64_t> least{INT64_MAX, 0};
  for (const auto& [home, leader] : leaders_) {
    if (home == kMainHome || leader != node.value_or(leader)) continue;
    const std::pair load(jobs_at(by_node_, leader), jobs_at(by_home_, home));
    if (load < least) {
      best = home;
      least = load;
    }
  }
  return best;
}

int64_t JobSpread::surplus(HomeId home) const {
  const std::optional<HomeId> other = emptiest();
  if (!other || !leaders_.contains(home)) return 0;
  const int64_t least = jobs_at(by_node_, leaders_.at(*other)), more = jobs_at(by_node_, leaders_.at(home)) - least;
  return more > std::max<int64_t>(1, least / kUnevenOneIn) ? more : 0;
}

}  // namespace weir::processor::host
