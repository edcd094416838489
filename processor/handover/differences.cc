#include "processor/handover/differences.h"

#include <algorithm>
#include <set>

#include "processor/expr/dialect.h"
#include "processor/handover/window_steps.h"
#include "processor/sql/options/flink_settings.h"
#include "processor/sql/syntax/lexer.h"

namespace weir::processor {
namespace {

struct FunctionDifference {
  std::string_view names;
  const char* text;
};

constexpr FunctionDifference kFunctionDifferences[] = {
    {"APPROX_COUNT_DISTINCT", "Flink gets the exact COUNT(DISTINCT …) instead, which keeps every value."},
    {"APPROX_PERCENTILE", "Flink gets the exact PERCENTILE instead, which keeps every value."},
    {"FIRST_VALUE LAST_VALUE LISTAGG JSON_ARRAYAGG ARRAY_AGG",
     "Flink orders the values as they arrive, and Weir by partition and offset."},
    {"JSON_OBJECTAGG", "Flink's job fails at a repeated key."},
    {"JSON_VALUE", "with RETURNING, Flink's job fails at a value of another type."},
    {"IS_ALPHA IS_DIGIT", "Flink also accepts letters and digits beyond ASCII."},
    {"REGEXP REGEXP_COUNT REGEXP_EXTRACT REGEXP_EXTRACT_ALL REGEXP_INSTR REGEXP_REPLACE REGEXP_SUBSTR",
     "Flink uses Java's regular expressions, in which `$` and `\\b` match in more places."},
    {"LPAD RPAD OVERLAY", "Flink counts a character beyond U+FFFF as two."},
    {"EXP LN LOG LOG2 LOG10 POWER SIN COS TAN COT ASIN ACOS ATAN ATAN2 SINH COSH TANH",
     "the last bit of the result may differ."},
    {"TO_DATE", "with a format, a text that cannot be read is not NULL in Flink."},
    {"CONVERT_TZ", "Flink takes zones such as `+08:00` for UTC."},
    {"TIMESTAMPDIFF", "backwards in months, quarters or years, Flink may count one more."},
};

class DifferenceList {
 public:
  void add(bool applies, const std::string& sentence) {
    if (applies && seen_.insert(sentence).second) sentences.push_back(sentence);
  }
  std::vector<std::string> sentences;

 private:
  std::set<std::string> seen_;
};

void add_function_differences(const CompiledJob& job, DifferenceList& list) {
  std::set<std::string> called;
  if (const auto tokens = tokenize(job.sql))
    for (size_t t = 1; t < tokens->size(); ++t)
      if ((*tokens)[t].is("(")) called.insert((*tokens)[t - 1].upper);
  for (const auto& [names, text] : kFunctionDifferences) {
    std::string used;
    for (const std::string& name : called)
      if (is_one_of(name, names)) used += (used.empty() ? "" : ", ") + name;
    list.add(!used.empty(), used + ": " + text);
  }
}

void add_step_differences(const PlanNode& node, DifferenceList& list) {
  const auto* groups = node.as<WindowAggregateNode>();
  const auto adds_reals = [](const AggregateCall& call) {
    return call.type.kind == kDouble.kind && (is_one_of(call.function, "SUM AVG") ||
                                              call.function.starts_with("STDDEV") || call.function.starts_with("VAR"));
  };
  list.add(groups && std::ranges::any_of(groups->aggregates, adds_reals),
           "Flink adds DOUBLE values in another order, so the last digits of their aggregates may differ.");
  list.add(groups && groups->window.kind == WindowKind::session,
           "Flink forms sessions across partitions at once. A record that is late or exactly one gap behind may extend "
           "a session that Weir has closed, also one that is already written.");
  list.add(node.as<TemporalJoinNode>(),
           "Flink's join with versions gives no rows while these are quiet, unless their table has a "
           "'scan.watermark.idle-timeout'.");
  list.add(node.as<WindowRankNode>() || node.as<FirstRowsNode>(),
           "Among rows that are equal under ORDER BY, Flink may choose others.");
  const bool changes = (groups && !closes_windows(node)) || node.as<LatestNode>();
  list.add(
      (changes && node.takes_back) || node.as<TableJoinNode>() || (node.as<WindowRankNode>() && !closes_windows(node)),
      "Flink deletes only rows that it has written itself. It may skip a short-lived row that Weir has written last, "
      "which then stays.");
  list.add(node.as<StampNode>(),
           "Flink takes new values from the clock and new random numbers whenever it reads a record again.");
}

void add_input_differences(const InputPlan& in, bool timed, bool ignores_errors, DifferenceList& list) {
  const Table& table = in.table;
  const std::string name = "`" + table.name + "`";
  list.add(timed && table.source.idle_timeout_ms > 0,
           "Flink decides by its own clock when a partition of " + name + " is idle, so other records may be late.");
  list.add(timed && table.source.max_wait_ms > 0,
           "Flink has no 'scan.watermark.max-wait', so its windows wait for every partition of " + name + ".");
  list.add(!in.late_topic.empty(), "Flink drops late records, and does not write them to `" + in.late_topic + "`.");
  list.add(!in.unreadable_topic.empty(), "Flink does not write unusable records to `" + in.unreadable_topic + "`.");
  list.add(ignores_errors || !in.unreadable_topic.empty(), "Flink skips broken JSON and CSV in " + name +
                                                               ", and takes a value of the wrong type as NULL. Its job "
                                                               "fails at any other record that Weir would leave out.");
  list.add(table.source.delay_ms > 0, "Flink reads the records of " + name + " at once, without 'scan.delay'.");
  list.add(table.envelope() != Envelope::none,
           "Flink needs the whole old row in the change events of " + name +
               ", does not convert values by an event's schema, and subtracts rows that it never saw.");
  const auto* json = std::get_if<JsonFormat>(&table.format);
  list.add(json && json->repairs,
           "Flink has no 'json.repair', so it takes dirty records of " + name + " for broken ones.");
  const auto is_unread = [&](const RecordField& f) {
    return f.column->fields.empty() && f.column->type.kind != TypeKind::string &&
           std::ranges::count(in.columns, f.number) == 0;
  };
  list.add(json && !json->ignore_parse_errors && std::ranges::any_of(table.value_fields(), is_unread),
           "Flink also converts the columns of " + name +
               " that no query reads, and fails at a value of the wrong type there.");
}

void add_output_differences(const CompiledJob& job, const HandoverPlan& plan, DifferenceList& list) {
  std::string printed, again, twice, in_transactions, fixed, moved;  // names of tables
  for (size_t o = 0; o < plan.outputs.size(); ++o) {
    const Table& table = job.outputs[o].table;
    const auto name_in = [&table](std::string& names, bool applies) {
      if (applies) names += (names.empty() ? "`" : ", `") + table.name + "`";
    };
    name_in(printed, table.has_connector("print"));
    if (table.outside) continue;
    const bool by_key = table.partitioner == Partitioner::by_key;
    name_in(again, plan.outputs[o] == HandoverKind::read_again);
    name_in(twice, !table.exactly_once && !table.upsert);
    name_in(in_transactions, table.exactly_once);
    name_in(by_key && plan.outputs[o] == HandoverKind::windows ? fixed : moved, !table.key_format || !by_key);
  }
  list.add(!printed.empty(), "Flink prints the rows of " + printed + " in the logs of its task managers.");
  list.add(!again.empty(), "Until Flink has caught up, the rows of " + again + " go back to older values.");
  list.add(!twice.empty(),
           "Without 'sink.delivery-guarantee' = 'exactly-once', the rows since Flink's last checkpoint come twice in " +
               twice + " if its job restarts.");
  list.add(!in_transactions.empty(),
           "Flink writes " + in_transactions +
               " in transactions. Readers need isolation.level=read_committed, and get rows at each checkpoint.");
  list.add(!fixed.empty(),
           "Each of Flink's tasks writes to one partition of " + fixed +
               ". If there are several, jobs that read them in event time need 'scan.watermark.idle-timeout', and "
               "series that a node rebuilds from them may lack windows from before the handover.");
  list.add(!moved.empty(), "If there are several partitions, Flink chooses others for the rows of " + moved +
                               ", which may lose their order.");
}

}  // namespace

std::vector<std::string> flink_differences(const CompiledJob& job, const HandoverPlan& plan) {
  DifferenceList list;
  const bool timed = follows_event_time(job);
  list.add(timed,
           "Flink may count late records that Weir drops: it judges them by the watermark of the slowest partition, "
           "and Weir by that of their own.");
  add_function_differences(job, list);
  for (const PlanNode& node : job.nodes) add_step_differences(node, list);
  list.add(
      job.state_ttl_ms > 0 && plan.kind == HandoverKind::read_again,
      "Records whose state has expired here count again, because 'table.exec.state.ttl' begins when Flink reads them.");
  list.add(job.dialect < Dialect::v0_3,
           "An older release started the job, whose types differ from Flink's in more cases; "
           "docs/operate/upgrade.md "
           "lists them.");
  for (size_t i = 0; i < job.inputs.size(); ++i)
    if (!plan.topics[i].empty()) add_input_differences(job.inputs[i], timed, plan.ignores_errors, list);
  add_output_differences(job, plan, list);
  return std::move(list.sentences);
}

}  // namespace weir::processor
