#include "processor/sql/binders/change_plan.h"

#include <algorithm>

#include "processor/expr/dialect.h"
#include "processor/plan/journaled_steps.h"
#include "processor/sql/options/settings.h"

namespace weir::processor {

namespace {

constexpr const char* kEventsRepeat = "table.exec.source.cdc-events-duplicate";

/// What the rows of a node meet, up to the first step with state on each path. The bits are combined.
enum Meets : uint8_t {
  kMeetsState = 1,  // it may only be asked to take back rows that it was given
  kMeetsSink = 2,
  kMeetsFilteredSink = 4,
  kMeetsMergingSink = 8,
  kMeetsKeyedLog = 16,
  kMeetsKeylessLog = 32,
};

/// For the inputs of `node`, whose own rows meet `behind`.
unsigned met_at(const CompiledJob& job, const PlanNode& node, unsigned behind) {
  if (const auto* sink = node.as<SinkNode>()) {
    const Table& table = job.outputs[static_cast<size_t>(sink->output)].table;
    if (sink->merges) return kMeetsSink | kMeetsMergingSink;
    if (table.upsert || table.has_connector("blackhole")) return kMeetsSink;
    return kMeetsSink | (sink->by_primary_key ? kMeetsKeyedLog : kMeetsKeylessLog);
  }
  if (const ValueMemory* memory = value_memory(node)) return memory->keeps ? behind | kMeetsState : behind;
  const auto* calc = node.as<CalcNode>();
  if (!calc && !node.as<UnionNode>() && !node.as<UnnestNode>()) return kMeetsState;
  const bool filters = !calc || calc->where;
  return filters && (behind & kMeetsSink) ? behind | kMeetsFilteredSink : behind;
}

/// The scan that a LatestNode or a HoldNode reads.
size_t scan_before(const CompiledJob& job, const PlanNode& node) {
  const auto input = static_cast<size_t>(node.inputs[0]);
  return job.nodes[input].as<HoldNode>() ? static_cast<size_t>(job.nodes[input].inputs[0]) : input;
}

void plan_memory(CompiledJob& job, PlanNode& node, unsigned meets, bool has_versions) {
  auto& latest = std::get<LatestNode>(node.step);
  const auto* scan = job.nodes[scan_before(job, node)].as<ScanNode>();
  Table& table = job.inputs[static_cast<size_t>(scan->input)].table;
  LatestNode::Memory& memory = latest.memory;
  // The result of a SELECT has no rows from before its start.
  memory.passes_unseen = job.purpose != ScriptPurpose::rows;
  if (!memory.passes_unseen) meets = kMeetsState;
  memory.events_repeat = !table.upsert && has_setting(job, kEventsRepeat, "true");
  if (latest.key.empty()) {
    // The metadata of a deletion differs from that of the row which it takes back.
    memory.keeps_rows = (meets & kMeetsState) || std::ranges::any_of(latest.metadata, [&](int c) -> bool {
                          return node.needed[static_cast<size_t>(c)];
                        });
    if (memory.events_repeat)
      job.warnings.push_back(std::string("'") + kEventsRepeat + "' has no effect on `" + table.name +
                             "`, so an event that comes twice counts twice; give the table a PRIMARY KEY.");
    return;
  }
  memory.completes_rows = table.envelope() == Envelope::debezium && job.dialect >= Dialect::v0_3;
  memory.zeros_are_untold = memory.completes_rows && !(meets & (kMeetsMergingSink | kMeetsKeyedLog | kMeetsKeylessLog));
  const bool needs_old_rows = meets & (kMeetsFilteredSink | kMeetsMergingSink | kMeetsKeyedLog | kMeetsKeylessLog);
  // A temporal join would take the old row of an update for a version that deletes the key.
  table.source.gives_old_rows = needs_old_rows && !table.upsert && !has_versions;
  const bool records_suffice = !(meets & (kMeetsState | kMeetsMergingSink)) &&
                               (!needs_old_rows || table.source.gives_old_rows);
  // A kept row is better than `before`, which may hold only the key, and it reveals an event that comes twice.
  memory.keeps_rows = !records_suffice || (meets & (kMeetsFilteredSink | kMeetsKeylessLog)) || memory.events_repeat;
  // In the first two cases, Flink keeps the rows as well, and lets them expire.
  memory.expires = memory.keeps_rows && (table.upsert || memory.events_repeat || records_suffice);
  if (job.state_ttl_ms > 0 && memory.keeps_rows && !memory.expires)
    job.warnings.push_back(
        "The job keeps the rows of `" + table.name +
        "` beyond the TTL, so that later changes of them count. If they do not fit into memory, SET '" + kEventsRepeat +
        "' = 'true' lets them expire.");
  // An upsert does not tell which row it replaces, or whether there was one.
  if (!table.upsert || job.state_ttl_ms <= 0) return;
  memory.replaces_unseen = meets & kMeetsFilteredSink;
  if ((meets & (kMeetsMergingSink | kMeetsKeylessLog)) || (memory.replaces_unseen && (meets & kMeetsKeyedLog)))
    job.warnings.push_back("If a row of `" + table.name +
                           "` changes after its TTL, its old result may stay in the sink; remove the TTL, or write "
                           "upserts with the PRIMARY KEY of `" +
                           table.name + "`.");
}

bool writes_keyed_events(const OutputPlan& output) {
  const Table& table = output.table;
  return output.updating && table.logs_changes() && !table.outside && !table.primary_key.empty();
}

}  // namespace

bool logs_by_primary_key(const OutputPlan& output, Dialect dialect) {
  const auto in_primary_key = [&](const std::string& c) { return std::ranges::count(output.table.primary_key, c) > 0; };
  return dialect >= Dialect::v0_3 && writes_keyed_events(output) &&
         std::ranges::all_of(output.table.key_columns, in_primary_key);
}

void plan_changes(CompiledJob& job) {
  if (job.dialect < Dialect::v0_3) return;
  std::vector<unsigned> meets(job.nodes.size()), readers(job.nodes.size());
  for (size_t n = job.nodes.size(); n-- > 0;) {
    PlanNode& node = job.nodes[n];
    auto* sink = std::get_if<SinkNode>(&node.step);
    if (sink && sink->by_primary_key && has_setting(job, kMaterialize, "none")) sink->merges = false;
    for (const int input : node.inputs) {
      meets[static_cast<size_t>(input)] |= met_at(job, node, meets[n]);
      ++readers[static_cast<size_t>(input)];
    }
  }
  for (size_t n = 0; n < job.nodes.size(); ++n)
    if (PlanNode& node = job.nodes[n]; node.as<LatestNode>())
      plan_memory(job, node, meets[n], readers[scan_before(job, node)] > 1);
  for (const OutputPlan& output : job.outputs)
    if (writes_keyed_events(output) && !logs_by_primary_key(output, job.dialect))
      job.warnings.push_back("The events of one row of `" + output.table.name +
                             "` may go to several partitions, so that a reader loses the row; let 'key.fields' name "
                             "only columns of the PRIMARY KEY.");
}

}  // namespace weir::processor
