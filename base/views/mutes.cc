#include "base/views/mutes.h"

#include <algorithm>
#include <utility>

namespace weir::service {
namespace {

bool has_outgrown(const ProblemView& problem, const MuteView& mute) {
  if (problem.severity == Severity::info) return false;
  if (problem.severity > mute.severity) return true;
  const std::optional<int64_t> n = extent_of(problem);
  if (!n || !mute.n || *n <= *mute.n) return false;
  return problem.severity == Severity::critical || *n / 2 >= *mute.n;
}

}  // namespace

std::optional<int64_t> extent_of(const ProblemView& problem) {
  const std::string& kind = problem.kind;
  if (kind.ends_with("_refused") || kind == "client_throttled" || kind == "flink_job_left_over") return std::nullopt;
  for (const auto& [name, value] : problem.values.all)
    if (const auto* number = std::get_if<int64_t>(&value); number && name == "n") return *number;
  return std::nullopt;
}

void apply_mutes(ProblemView& problem, std::span<const MuteView> mutes) {
  const auto mute = std::ranges::find_if(
      mutes, [&](const MuteView& m) { return m.subject == problem.subject && m.kind == problem.kind; });
  if (mute == mutes.end()) return;
  if (has_outgrown(problem, *mute))
    bring_back(problem);
  else
    cover(problem, *mute);
}

void cover(ProblemView& problem, const MuteView& mute) {
  problem.muted = mute;
  problem.muted->severity = std::exchange(problem.severity, Severity::info);
}

void bring_back(ProblemView& problem) {
  if (const auto muted = std::exchange(problem.muted, std::nullopt)) problem.severity = muted->severity;
  if (std::exchange(problem.worse_than_muted, true)) return;
  problem.message += " (It was muted, but has become worse.)";
}

}  // namespace weir::service
