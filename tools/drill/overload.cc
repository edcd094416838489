#include "tools/drill/overload.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text/counts.h"
#include "tools/admin/manage/quantities.h"
#include "tools/drill/report.h"

namespace weir::drill {
namespace {

constexpr int64_t kQuietTargetMs = 500, kQuietWaitMsMax = 5000;
constexpr int64_t kFairPercent = 50, kStarvedPercent = 10;

}  // namespace

Waits waits_of(std::span<const int64_t> took_ms, int64_t every_ms) {
  std::vector<int64_t> all;
  for (const int64_t took : took_ms) {
    all.push_back(took);
    for (int64_t wait = took - every_ms; wait >= every_ms; wait -= every_ms) all.push_back(wait);
  }
  if (all.empty()) return {};
  std::ranges::sort(all);
  return {.p99_ms = all[all.size() * 99 / 100], .longest_ms = all.back()};
}

void Overload::count(std::span<const LeaderChange> changes, int64_t from_ms) {
  std::map<PartitionId, const LeaderChange*> latest;
  for (const LeaderChange& change : changes) {
    const LeaderChange* before = std::exchange(latest[change.partition], &change);
    if (before == nullptr || change.at_ms < from_ms) continue;
    leader_changes += before->leader != kNoBroker && change.leader != before->leader;
    isr_shrinks += !std::ranges::includes(change.isr, before->isr);
  }
}

std::vector<std::string> Overload::problems() const {
  std::vector<std::string> out;
  if (elections > 0 || leader_changes > 0 || isr_shrinks > 0)
    out.emplace_back("load alone must cause no election, move no leader and shrink no ISR");
  if (const int64_t longest_ms = std::max(writes.longest_ms, commits.longest_ms); longest_ms > kQuietWaitMsMax)
    out.push_back(fmt::format("a quiet client waited for {} ms", grouped(longest_ms)));
  if (slowest_percent < kStarvedPercent) out.emplace_back("a producer of the flood got almost no turns");
  return out;
}

std::vector<std::string> Overload::notes() const {
  std::vector<std::string> out;
  if (std::max(writes.p99_ms, commits.p99_ms) > kQuietTargetMs)
    out.push_back(fmt::format("the quiet clients' p99 is above the target of {} ms", kQuietTargetMs));
  if (slowest_percent < kFairPercent) out.emplace_back("the slowest producer got less than half of the mean");
  return out;
}

std::string Overload::text() const {
  std::string out = fmt::format("\n  Goodput       {}/s from {} producers; the slowest got {} % of the mean\n",
                                manage::size_text(bytes_rate), producers, slowest_percent);
  out += fmt::format("  Quiet writes  p99 {} ms, longest {} ms\n", writes.p99_ms, writes.longest_ms);
  out += fmt::format("  Commits       p99 {} ms, longest {} ms\n", commits.p99_ms, commits.longest_ms);
  out += fmt::format("  Cluster       {}, {}, {}\n",
                     elections ? count_text(*elections, "election") : "elections unknown",
                     count_text(leader_changes, "leader change"), count_text(isr_shrinks, "ISR shrink"));
  for (const std::string& limit : limits) out += fmt::format("  Limit         {}\n", limit);
  if (limits.empty()) out += "  Limit         the diagnosis named none\n";
  return out;
}

}  // namespace weir::drill
