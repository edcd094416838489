#include "processor/job/core/step_times.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/util/check.h"
#include "processor/faults.h"
#include "processor/ops/operator.h"

namespace weir::processor {
namespace {

bool has_say(PartitionStatus status, Say say) {
  return status == PartitionStatus::active || (status == PartitionStatus::quiet && say == Say::full);
}

/// The watermarks of some partitions.
struct WatermarkRange {
  std::optional<int64_t> least_with_say{};
  int64_t least = kEndOfInput;  // leaves out those that have ended
  int64_t highest = kNoWatermark;

  void add(const WatermarkRange& more) {
    if (more.least_with_say) {
      const int64_t own = least_with_say.value_or(*more.least_with_say);
      least_with_say = faults().watermark_of_fastest ? std::max(own, *more.least_with_say)
                                                     : std::min(own, *more.least_with_say);
    }
    least = std::min(least, more.least);
    highest = std::max(highest, more.highest);
  }
  int64_t reached() const { return least_with_say.value_or(std::max(least, highest)); }
};

WatermarkRange range_of(const std::vector<PartitionProgress>& partitions, Say say) {
  if (partitions.empty()) return {kNoWatermark, kNoWatermark};  // they are not known yet
  WatermarkRange all;
  for (const PartitionProgress& p : partitions) {
    const int64_t own = p.effective_watermark();
    all.add({has_say(p.status, say) ? std::optional(own) : std::nullopt,
             p.status == PartitionStatus::ended ? kEndOfInput : own, own});
  }
  return all;
}

}  // namespace

StepTimes::StepTimes(const CompiledJob& job, const Partitions& partitions, bool needs_confirmation)
    : nodes_(job.nodes),
      partitions_(partitions),
      steps_(time_sources(job)),
      confirmed_(nodes_.size(), needs_confirmation && !faults().rest_unconfirmed ? kNoWatermark : kEndOfInput) {
  std::vector<std::set<int>> peers(job.inputs.size());
  for (const StepSources& step : steps_) {
    if (!step.is_timed || step.feeds_timed) continue;  // a later step has its inputs, too
    for (const auto& [input, say] : step.inputs)
      for (const auto& [other, its_say] : step.inputs) peers[static_cast<size_t>(input)].insert(other);
  }
  for (const std::set<int>& of_input : peers) peers_.emplace_back(of_input.begin(), of_input.end());
}

StepTimes::ByNode StepTimes::watermarks(bool only_confirmed) const {
  std::vector<WatermarkRange> full, as_versions;  // by input
  for (const std::vector<PartitionProgress>& of_input : partitions_) {
    full.push_back(range_of(of_input, Say::full));
    as_versions.push_back(range_of(of_input, Say::as_versions));
  }
  ByNode out(nodes_.size(), kNoWatermark);
  for (size_t n = nodes_.size(); n-- > 0;) {
    WatermarkRange range;
    for (const auto& [input, say] : steps_[n].inputs)
      range.add((say == Say::full ? full : as_versions)[static_cast<size_t>(input)]);
    const int64_t limit = only_confirmed ? std::max(range.least, confirmed_[n]) : kEndOfInput;
    out[n] = std::max(out[n], faults().watermark_of_fastest ? range.reached() : std::min(range.reached(), limit));
    if (!steps_[n].is_timed && !steps_[n].feeds_timed) continue;
    for (const int input : nodes_[n].inputs)
      out[static_cast<size_t>(input)] = std::max(out[static_cast<size_t>(input)], out[n]);
  }
  return out;
}

void StepTimes::confirm(const ByNode& times) {
  CHECK(times.size() == confirmed_.size(), "a time for each node", times.size());
  std::ranges::transform(confirmed_, times, confirmed_.begin(), std::ranges::max);
}

std::optional<StepHold> StepTimes::hold(size_t node, int64_t due) const {
  if (!steps_[node].is_timed || due == kEndOfInput) return std::nullopt;
  struct Candidate {
    bool rests;  // then it holds the step only until its end is confirmed
    int64_t watermark;
    int input;
    PartitionId partition;
    auto operator<=>(const Candidate&) const = default;
  };
  std::vector<Candidate> all;
  for (const auto& [input, say] : steps_[node].inputs) {
    PartitionId number = 0;
    for (const PartitionProgress& p : partitions_[static_cast<size_t>(input)]) {
      const int64_t own = p.effective_watermark();
      if (p.status != PartitionStatus::ended)
        all.push_back({!has_say(p.status, say) || own >= due, own, input, number});
      ++number;
    }
  }
  const auto slowest = std::ranges::min_element(all);
  if (slowest == all.end() || slowest->watermark >= due) return std::nullopt;
  StepHold out{node, slowest->input, slowest->partition, due, slowest->watermark};
  for (const Candidate& other : all)
    if (&other != &*slowest) out.others = std::max(out.others, other.watermark);
  return out;
}

bool StepTimes::is_only_versions(int input) const {
  const auto takes_fully = [input](const StepSources& step) { return step.takes(input, Say::full); };
  return !peers(input).empty() && std::ranges::none_of(steps_, takes_fully);
}

}  // namespace weir::processor
