#include <algorithm>
#include <set>

#include "processor/expr/text.h"
#include "processor/handover/handover.h"
#include "processor/handover/refusal.h"
#include "processor/handover/window_steps.h"
#include "processor/ops/windows/slices.h"
#include "processor/sql/options/settings.h"

namespace weir::processor {
namespace {

// A need is the event time from which rows must be computed again, on the clock of the windows.
constexpr int64_t kNeedsNothing = INT64_MAX, kNeedsSinceStart = INT64_MIN + 1, kNeedsAllForGood = INT64_MIN;

bool is_need_a_time(int64_t need) { return need != kNeedsNothing && need > kNeedsSinceStart; }

/// What a step needs of its inputs, if `need` is what later steps need of it. The time of a window's rows is its last
/// millisecond.
int64_t need_before(const PlanNode& node, const JobPosition::Windows& at, int64_t need) {
  if (closes_windows(node)) need = std::min(need, std::min(at.fired, kNeedsNothing - 1) + 1);
  const auto* groups = node.as<WindowAggregateNode>();
  const auto* assign = node.as<WindowAssignNode>();
  if (!is_need_a_time(need) || (!groups && !assign)) return need;
  const WindowSpec& window = groups ? groups->window : assign->window;
  // Nothing tells where a closed session began. Rows up to a gap before an open one could still join it.
  if (window.kind == WindowKind::session)
    return need <= at.fired ? kNeedsSinceStart : std::min(need, at.oldest_session) - window.size_ms - 1;
  if (!is_aligned(window.kind)) return need;
  const Slices slices{window};
  return slices.window_start(slices.slice_of(need), slices.slice_of(need) + window.slice_ms);
}

/// An instant before which no time of the zone is `local_ms` or later, also where the clock is set back or forward.
int64_t instant_before(const TimeZone& zone, int64_t local_ms) {
  constexpr int64_t kAroundMs = 86'400'000;
  return std::min(zone.to_utc(local_ms - kAroundMs) + kAroundMs, zone.to_utc(local_ms + kAroundMs) - kAroundMs);
}

std::vector<int64_t> needs_of_inputs(const CompiledJob& job, const HandoverPlan& plan, const JobPosition& position) {
  std::vector<int64_t> needs(job.nodes.size(), kNeedsNothing), out(job.inputs.size(), kNeedsNothing);
  for (size_t o = 0; o < plan.outputs.size(); ++o)
    if (plan.outputs[o] == HandoverKind::read_again) needs[static_cast<size_t>(job.outputs[o].node)] = kNeedsAllForGood;
  for (size_t n = job.nodes.size(); n-- > 0;) {
    const int64_t need = need_before(job.nodes[n], position.steps[n], needs[n]);
    for (const int input : job.nodes[n].inputs)
      needs[static_cast<size_t>(input)] = std::min(needs[static_cast<size_t>(input)], need);
    const auto* scan = job.nodes[n].as<ScanNode>();
    if (!scan) continue;
    const ExprPtr& time = job.inputs[static_cast<size_t>(scan->input)].table.time;
    const bool zoned = job.zone && time && time->type.kind == TypeKind::timestamp_ltz;
    out[static_cast<size_t>(scan->input)] = zoned && is_need_a_time(need) ? instant_before(*job.zone, need) : need;
  }
  return out;
}

/// Negative, as PartitionTrail::start, if there is none.
Offset offset_for_need(const CompiledJob& job, const SourceOptions& source, const JobPosition::Partition& at,
                       int64_t need) {
  if (need == kNeedsNothing) return at.next_offset;
  for (auto mark = at.trail.marks.rbegin(); mark != at.trail.marks.rend(); ++mark)
    if (mark->time_ms < need) return mark->offset;
  const bool from_first = source.startup == StartupMode::earliest && source.group.empty() && savepoint_of(job).empty();
  return at.trail.start == PartitionTrail::kUnknown && from_first ? 0 : at.trail.start;
}

Result<HandoverBoundary::Input> boundary_of_input(const CompiledJob& job, size_t input, const JobPosition& position,
                                                  const HandoverLog& log, int64_t need) {
  const Table& table = job.inputs[input].table;
  const std::vector<JobPosition::Partition>& read = position.inputs[input];
  const std::vector<Offset>& first = log.log_start_offsets;
  if (read.empty() || first.empty())
    return handover_refusal("the job has not begun to read `" + table.topic + "`", "`weir job show` says why");
  HandoverBoundary::Input out{first, first};  // the job may not know of the newest partitions yet
  for (size_t p = 0; p < read.size(); ++p) {
    const Offset held = read[p].next_offset, start = offset_for_need(job, table.source, read[p], need);
    const std::string where = "partition " + std::to_string(p) + " of `" + table.topic + "`";
    const auto refusal = [&](const std::string& but, bool may_pass = true) {
      const std::string why = "Flink would have to read " + where + " again" +
                              (start < 0 ? "" : " from offset " + std::to_string(start)) + ", but " + but;
      may_pass = may_pass && need != kNeedsAllForGood && !read[p].trail.marks.empty();
      return handover_refusal(why,
                              may_pass ? "try again when the windows that are open now have closed" : kExportInstead);
    };
    if (p >= first.size() && start == held) continue;  // The partition belonged to an earlier topic with this name.
    if (start == PartitionTrail::kUnknown) return refusal("a job of an older release does not remember where it began");
    if (start < 0 || p >= first.size())
      return refusal("the job's state also comes from records that are gone, or from an earlier script");
    if (held < first[p])
      return handover_refusal("records of " + where + " were deleted before the job read them",
                              "`weir job show` says how to continue");
    if (start < first[p])
      return refusal("the records before offset " + std::to_string(first[p]) + " have been deleted");
    if (start < held && log.compacted && (!table.upsert || follows_event_time(job)))
      return refusal("the topic is compacted, so some of these records may be gone", false);
    for (const RecordRange& skipped : position.skipped)
      if (std::cmp_equal(skipped.input, input) && std::cmp_equal(skipped.partition, p) && skipped.end > start)
        return refusal("it would fail at offset " + std::to_string(skipped.from) + ", which the job has skipped");
    out.start[p] = start;
    out.held[p] = held;
  }
  return out;
}

Result<std::vector<int64_t>> written_windows(const CompiledJob& job, const HandoverPlan& plan,
                                             const JobPosition& position) {
  std::vector<std::set<int64_t>> fired(job.nodes.size());  // by the last steps that close windows
  for (size_t n = 0; n < fired.size(); ++n) {
    for (const int input : job.nodes[n].inputs)
      fired[n].insert(fired[static_cast<size_t>(input)].begin(), fired[static_cast<size_t>(input)].end());
    if (closes_windows(job.nodes[n])) fired[n] = {position.steps[n].fired};
  }
  std::vector<int64_t> out(plan.outputs.size(), INT64_MIN);
  for (size_t o = 0; o < out.size(); ++o) {
    if (plan.outputs[o] != HandoverKind::windows) continue;
    const std::set<int64_t>& times = fired[static_cast<size_t>(job.outputs[o].node)];
    if (times.size() != 1 || times.contains(INT64_MAX))
      return handover_refusal("the job is closing windows", "try again");
    if (!times.contains(INT64_MIN)) out[o] = *times.begin() + 1;
  }
  return out;
}

std::string boundary_summary(const HandoverPlan& plan, const HandoverBoundary& boundary) {
  if (plan.kind == HandoverKind::stateless) return "Flink continues at the offsets where the job stops.";
  std::string out = "Flink reads " + std::to_string(boundary.records_again) +
                    (boundary.records_again == 1 ? " record" : " records") + " again";
  if (plan.kind == HandoverKind::read_again) return out + ", from where the job began, and its rows replace the job's.";
  std::set<int64_t> times(boundary.written_until_ms.begin(), boundary.written_until_ms.end());
  times.erase(INT64_MIN);
  if (times.size() != 1) return out + ", and writes the windows that are still open.";
  append_timestamp(out += ", and writes the windows that end after ", *times.begin());
  return out + ".";
}

}  // namespace

Result<HandoverBoundary> find_boundary(const CompiledJob& job, const HandoverPlan& plan, const JobPosition& position,
                                       const std::vector<HandoverLog>& logs) {
  if (position.steps.size() != job.nodes.size() || position.inputs.size() != job.inputs.size() ||
      logs.size() != job.inputs.size())
    return handover_refusal("the job has not begun to read", "`weir job show` says why");
  HandoverBoundary out;
  TRY_ASSIGN(out.written_until_ms, written_windows(job, plan, position));
  const std::vector<int64_t> needs = needs_of_inputs(job, plan, position);
  for (size_t i = 0; i < job.inputs.size(); ++i) {
    HandoverBoundary::Input& in = out.inputs.emplace_back();
    if (plan.topics[i].empty()) continue;
    TRY_ASSIGN(in, boundary_of_input(job, i, position, logs[i], needs[i]));
    for (size_t p = 0; p < in.start.size(); ++p) out.records_again += in.held[p] - in.start[p];
  }
  out.summary = boundary_summary(plan, out);
  return out;
}

}  // namespace weir::processor
