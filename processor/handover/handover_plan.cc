#include <algorithm>
#include <set>

#include "base/text/ascii.h"
#include "processor/handover/differences.h"
#include "processor/handover/handover.h"
#include "processor/handover/refusal.h"
#include "processor/handover/window_steps.h"
#include "processor/ops/windows/session_clock.h"
#include "processor/plan/journaled_steps.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/passwords.h"
#include "processor/table/values.h"

namespace weir::processor {
namespace {

/// What the rows of a node have passed.
struct PassedSteps {
  const char* state = nullptr;       // the first one whose state is not that of windows
  std::set<const TimeZone*> clocks;  // The windows that have closed use these zones.
  bool assigned = false;             // a window function, and no step has waited for its windows
  bool unrepeatable = false;         // the clock or random numbers may decide which rows there are
};

/// Null for a step that has no state, or only that of windows.
const char* lasting_state_of(const CompiledJob& job, const PlanNode& node) {
  if (closes_windows(node) || node.as<CalcNode>() || node.as<UnionNode>() || node.as<UnnestNode>() ||
      node.as<WindowAssignNode>() || node.as<StampNode>())
    return nullptr;
  if (const auto* scan = node.as<ScanNode>()) {
    const Table& table = job.inputs[static_cast<size_t>(scan->input)].table;
    return table.topic == kValuesTopic ? "VALUES" : table.gives_changes() ? "a table whose rows change" : nullptr;
  }
  if (const auto* sink = node.as<SinkNode>()) return sink->merges ? "ON CONFLICT" : nullptr;
  if (node.as<WindowAggregateNode>()) return "a GROUP BY or DISTINCT without a window";
  if (node.as<WindowRankNode>() || node.as<FirstRowsNode>()) return "a Top-N, LIMIT or deduplication without a window";
  if (node.as<OverNode>()) return "OVER or ORDER BY";
  return node.as<MatchNode>() ? "MATCH_RECOGNIZE" : "a join without a window";
}

std::vector<PassedSteps> find_passed_steps(const CompiledJob& job) {
  const std::vector<const TimeZone*> clocks = window_clocks(job);
  std::vector<PassedSteps> out(job.nodes.size());
  for (size_t n = 0; n < out.size(); ++n) {
    const PlanNode& node = job.nodes[n];
    PassedSteps& steps = out[n];
    for (const int input : node.inputs) {
      const PassedSteps& before = out[static_cast<size_t>(input)];
      if (!steps.state) steps.state = before.state;
      steps.clocks.insert(before.clocks.begin(), before.clocks.end());
      steps.assigned |= before.assigned;
      steps.unrepeatable |= before.unrepeatable;
    }
    if (!steps.state) steps.state = lasting_state_of(job, node);
    if (closes_windows(node)) {
      steps.clocks.insert(clocks[n]);
      steps.assigned = false;
    }
    steps.assigned |= node.as<WindowAssignNode>() != nullptr;
    steps.unrepeatable |= value_memory(node) && value_memory(node)->notes;
  }
  return out;
}

/// One of Weir's functions for logs, if the script calls it; otherwise empty.
std::string log_function_in(std::string_view script) {
  const auto tokens = tokenize(script);
  if (!tokens) return "";
  for (size_t i = 1; i + 1 < tokens->size(); ++i) {
    const auto is_among = [&](size_t at, std::initializer_list<const char*> words) {
      return std::ranges::any_of(words, [&](const char* word) { return (*tokens)[at].is(word); });
    };
    // A list in parentheses may also follow the name of a table.
    if (is_among(i, {"LOG_DATE", "LOG_TIME", "LOG_NUMBER"}) && (*tokens)[i + 1].is("(") &&
        !is_among(i - 1, {"TABLE", "VIEW", "INTO", "OVERWRITE", "EXISTS", "WITH", "."}))
      return ascii_upper((*tokens)[i].text);
  }
  return "";
}

Status check_steps_for_flink(const CompiledJob& job) {
  if (declares_functions(job.sql)) return handover_refusal("the script declares functions, which Flink does not have");
  if (const std::string name = log_function_in(job.sql); !name.empty())
    return handover_refusal("Flink has no function " + name, kChangeScript);
  for (const InputPlan& input : job.inputs)
    if (input.table.source.late_max_ms > 0 || input.table.source.holds_backlog)
      return handover_refusal("Flink would drop the late records of `" + input.table.name + "`, which the job counts",
                              kChangeScript);
  if (job.released && !job.warnings.empty())
    return handover_refusal("the release that started the job ignored parts of its script, which Flink would follow",
                            kChangeScript);
  for (const PlanNode& node : job.nodes) {
    if (node.as<ClockNode>())
      return handover_refusal("the job depends on the processing time, which Flink cannot tell from the records");
    if (const auto* lookup = node.as<LookupNode>())
      return handover_refusal("the job looks rows up in `" + lookup->table->name + "`, which is not a topic");
    if (const auto* groups = node.as<WindowAggregateNode>(); groups && groups->window.kind == WindowKind::rows)
      return handover_refusal("Flink has no TUMBLE_ROWS and HOP_ROWS");
  }
  return {};
}

Status check_formats_for_flink(const Table& table) {
  for (const Format& format : {table.format, table.key_format.value_or(RawFormat{})}) {
    const auto* json = std::get_if<JsonFormat>(&format);
    const auto* csv = std::get_if<CsvFormat>(&format);
    const auto* protobuf = std::get_if<ProtobufFormat>(&format);
    const char* own = json && json->prefixed           ? "the format 'json-registry'"
                      : json && json->lines            ? "the format 'log'"
                      : csv && csv->header             ? "'csv.header'"
                      : protobuf && protobuf->prefixed ? "'protobuf' with a schema registry"
                                                       : nullptr;
    if (own) return handover_refusal("`" + table.name + "` uses " + own + ", which Flink does not have");
    if (const RegistryOptions* registry = registry_of(format); registry && !registry->client.empty())
      return handover_refusal("`" + table.name +
                              "` has a login or certificates for its schema registry, which stay on the nodes");
  }
  return {};
}

Status check_input_for_flink(const CompiledJob& job, const Table& table) {
  const std::string name = "`" + table.name + "`";
  if (table.outside || table.generated) return handover_refusal("the job reads " + name + ", which is not a topic");
  if (table.source.topics != TopicChoice::one)
    return handover_refusal(name + " has several topics, and Flink takes start offsets for only one");
  if (table.source.bounded != BoundedMode::unbounded)
    return handover_refusal(name + " has an end ('scan.bounded.mode')", "let the job finish here");
  if (std::ranges::count(job.inputs, table.name, [](const InputPlan& in) { return in.table.name; }) > 1)
    return handover_refusal(
        "the job reads " + name + " several times with options of their own, and not as a table each", kChangeScript);
  return check_formats_for_flink(table);
}

/// `job_has_state`: its tables may begin before the held offsets.
Result<HandoverKind> handover_kind_of(const Table& table, PassedSteps steps, bool job_has_state) {
  const std::string name = "`" + table.name + "`";
  if (table.outside && table.outside->traits().has_address)
    return handover_refusal("the job writes to " + name +
                                ", which is not a topic, so nothing could keep Flink and Weir from writing at once",
                            "write to a topic, copy it with a second job, and hand the first one over");
  TRY(check_formats_for_flink(table));
  if (!steps.state && steps.clocks.size() > 1) steps.state = "windows over both TIMESTAMP and TIMESTAMP_LTZ";
  if (!steps.state && steps.assigned && job_has_state)
    steps.state = "a window function without GROUP BY, next to steps with state";
  if (!steps.state) return steps.clocks.empty() ? HandoverKind::stateless : HandoverKind::windows;
  const std::string why = "the rows of " + name + " come from " + steps.state +
                          ", so Flink would have to read the input again to build the state";
  if (!table.upsert && !table.has_connector("blackhole"))
    return handover_refusal(why + ", and they would come twice, because the table takes no upserts",
                            "write to a table with 'connector' = 'upsert-kafka' and a PRIMARY KEY, or start over on "
                            "Flink with `weir job export --flink`");
  if (steps.unrepeatable) return handover_refusal(why + ", but the clock or random numbers would then give other rows");
  return HandoverKind::read_again;
}

}  // namespace

std::string_view handover_kind_name(HandoverKind kind) {
  return kind == HandoverKind::stateless ? "stateless" : kind == HandoverKind::windows ? "windows" : "read_again";
}

Result<HandoverPlan> plan_handover(const CompiledJob& job, bool ignores_errors) {
  TRY(check_steps_for_flink(job));
  HandoverPlan plan{.ignores_errors = ignores_errors};
  for (const InputPlan& in : job.inputs) {
    plan.topics.push_back(in.table.topic == kValuesTopic ? "" : in.table.topic);
    if (!plan.topics.back().empty()) TRY(check_input_for_flink(job, in.table));
  }
  if (job.bounded()) return handover_refusal("the job reads no topic", "let it finish here");
  const std::vector<PassedSteps> steps = find_passed_steps(job);
  const bool has_state = std::ranges::any_of(steps, [](const PassedSteps& s) { return s.state || !s.clocks.empty(); });
  for (const OutputPlan& out : job.outputs) {
    if (!out.is_insert()) continue;
    TRY_ASSIGN(plan.outputs.emplace_back(),
               handover_kind_of(out.table, steps[static_cast<size_t>(out.node)], has_state));
    plan.kind = std::max(plan.kind, plan.outputs.back());
  }
  TRY_ASSIGN(FlinkStatements trial, flink_statements(job, plan, {}, {}));
  trial.setup.push_back(trial.insert);
  if (std::ranges::any_of(trial.setup, [](const std::string& text) { return hide_passwords(text) != text; }))
    return handover_refusal("a table of the script has a password, which stays on the nodes");
  plan.differences = flink_differences(job, plan);
  return plan;
}

}  // namespace weir::processor
