#include "processor/plan/journaled_steps.h"

#include <algorithm>
#include <set>

#include "processor/functions/stamped.h"

namespace weir::processor {

namespace {

/// How the rows of a node come.
struct RowFlow {
  bool changes = false, unordered = false;
  bool mixed = false;           // they are unordered because two ways share a lane
  std::set<int> lanes;          // the inputs in whose lanes they still are
  int64_t ways = 1;             // lanes for each partition
  std::vector<int64_t> shifts;  // see union_lane_shifts()
};

// A lane has the partition in its low 32 bits, then the input, then the way. A double can hold it.
constexpr int kLaneWayBit = 44;
constexpr int64_t kLaneWaysMax = 512;

/// `may_shift`: no step behind it takes a lane for a partition.
RowFlow flow_behind(const PlanNode& node, const std::vector<RowFlow>& flows, bool may_shift) {
  RowFlow out;
  if (const auto* scan = node.as<ScanNode>()) out.lanes = {scan->input};
  bool lanes_meet = false;
  int64_t all_ways = 0;
  for (const int input : node.inputs) {
    const RowFlow& in = flows[static_cast<size_t>(input)];
    out.changes |= in.changes;
    out.unordered |= in.unordered;
    for (const int lane : in.lanes) lanes_meet |= keeps_lanes(node) && !out.lanes.insert(lane).second;
    out.shifts.push_back(std::min(all_ways, kLaneWaysMax) << kLaneWayBit);
    all_ways += in.ways;
    out.ways = std::max(out.ways, in.ways);
    out.mixed |= in.mixed;
  }
  if (lanes_meet && may_shift && all_ways <= kLaneWaysMax) {
    out.ways = all_ways;
  } else {
    out.shifts.clear();
    out.mixed |= lanes_meet;
  }
  out.unordered |= out.mixed;
  out.mixed &= keeps_lanes(node);
  const auto* groups = node.as<WindowAggregateNode>();
  if (groups && groups->window.kind != WindowKind::none) return {};
  const auto* rank = node.as<WindowRankNode>();
  const auto* join = node.as<TableJoinNode>();
  const auto* first = node.as<FirstRowsNode>();
  out.changes |= groups || node.as<LatestNode>() || (rank && !rank->windowed) ||
                 (join && join->kind != JoinKind::inner && join->kind != JoinKind::semi);
  out.unordered |= out.changes || join || (first && !first->time);
  return out;
}

std::vector<RowFlow> row_flows(const CompiledJob& job) {
  std::vector<bool> may_shift(job.nodes.size(), job.inputs.size() <= size_t{1} << (kLaneWayBit - 32));
  for (size_t n = job.nodes.size(); n-- > 0;)
    for (const int input : job.nodes[n].inputs)
      if (!may_shift[n] || !keeps_lanes(job.nodes[n])) may_shift[static_cast<size_t>(input)] = false;
  std::vector<RowFlow> flows;
  flows.reserve(job.nodes.size());
  for (const PlanNode& node : job.nodes) flows.push_back(flow_behind(node, flows, may_shift[flows.size()]));
  return flows;
}

std::vector<RowFlow> plan_value_memories(CompiledJob& job) {
  std::vector<RowFlow> flows = row_flows(job);
  for (size_t n = 0; n < flows.size(); ++n) {
    PlanNode& node = job.nodes[n];
    const RowFlow& flow = flows[n];
    if (auto* lookup = std::get_if<LookupNode>(&node.step)) lookup->memory = {true, flow.unordered, flow.changes};
    if (auto* stamp = std::get_if<StampNode>(&node.step)) {
      const bool is_read = std::count(node.needed.end() - kStampColumns, node.needed.end(), true) > 0;
      const bool notes = is_read && (!flow.changes || node.takes_back);
      stamp->memory = {notes, notes && flow.unordered, notes && flow.changes};
    }
  }
  return flows;
}

/// Whether the last step before a table writes each key again that it wrote for the same records before a restart.
/// Filters and sinks that merge set `takes_back`, and make a source with a key keep its rows.
bool writes_all_keys_again(const PlanNode& node) {
  if (const auto* latest = node.as<LatestNode>()) return !latest->key.empty() && !latest->memory.keeps_rows;
  const auto* groups = node.as<WindowAggregateNode>();
  const auto* rank = node.as<WindowRankNode>();
  return !node.takes_back && ((groups && !groups->over_changes) || (rank && !rank->over_changes));
}

}  // namespace

void plan_journal(CompiledJob& job) {
  if (job.dialect < Dialect::v0_3) return;
  const std::vector<RowFlow> flows = plan_value_memories(job);
  if (job.purpose == ScriptPurpose::rows) return;
  const bool journaled = has_journal(job);
  for (const OutputPlan& output : job.outputs) {
    const RowFlow& flow = flows[static_cast<size_t>(output.node)];
    auto& sink = std::get<SinkNode>(job.nodes[static_cast<size_t>(output.node)].step);
    sink.unordered |= (journaled ? flow.unordered : flow.mixed) && !output.updating;
  }
}

std::vector<bool> undo_steps(const CompiledJob& job) {
  const std::vector<RowFlow> flows = row_flows(job);
  std::vector<bool> steps(job.nodes.size());
  for (const OutputPlan& output : job.outputs) {
    const auto sink = static_cast<size_t>(output.node);
    if (!output.updating || !output.table.upsert || output.table.has_connector("blackhole") || !flows[sink].changes)
      continue;
    size_t from = sink;
    while (from == sink || job.nodes[from].as<CalcNode>() || job.nodes[from].as<StampNode>())
      from = static_cast<size_t>(job.nodes[from].inputs[0]);
    if (!writes_all_keys_again(job.nodes[from])) steps[sink] = steps[from] = true;
  }
  return steps;
}

bool has_journal(const CompiledJob& job) {
  return std::ranges::any_of(
      job.nodes, [](const ValueMemory* memory) { return memory && memory->notes; }, value_memory);
}

std::vector<std::vector<int64_t>> union_lane_shifts(const CompiledJob& job) {
  std::vector<std::vector<int64_t>> shifts(job.nodes.size());
  if (job.dialect >= Dialect::v0_3) std::ranges::transform(row_flows(job), shifts.begin(), &RowFlow::shifts);
  return shifts;
}

bool keeps_lanes(const PlanNode& node) {
  return node.as<CalcNode>() || node.as<UnionNode>() || node.as<UnnestNode>() || node.as<WindowAssignNode>() ||
         node.as<ClockNode>() || node.as<SinkNode>() || value_memory(node);
}

std::optional<int> input_of_lanes(const CompiledJob& job, int node) {
  const RowFlow flow = row_flows(job)[static_cast<size_t>(node)];
  return flow.lanes.size() == 1 && !flow.unordered ? std::optional(*flow.lanes.begin()) : std::nullopt;
}

std::vector<bool> mixed_lanes(const CompiledJob& job) {
  std::vector<bool> mixed;
  for (const RowFlow& flow : row_flows(job)) mixed.push_back(flow.mixed);
  return mixed;
}

const ValueMemory* value_memory(const PlanNode& node) {
  if (const auto* stamp = node.as<StampNode>()) return &stamp->memory;
  const auto* lookup = node.as<LookupNode>();
  return lookup ? &lookup->memory : nullptr;
}

std::vector<const Table*> looked_up_tables(const CompiledJob& job) {
  std::vector<const Table*> tables;
  for (const PlanNode& node : job.nodes)
    if (const auto* lookup = node.as<LookupNode>()) tables.push_back(lookup->table.get());
  return tables;
}

}  // namespace weir::processor
