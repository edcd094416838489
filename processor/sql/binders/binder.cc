#include "processor/sql/binders/binder.h"
#include "base/util/contain.h"

#include <algorithm>

#include "processor/plan/merge_steps.h"
#include "processor/plan/prune.h"
#include "processor/sql/binders/change_plan.h"
#include "processor/sql/binders/script_binder.h"
#include "processor/sql/binders/stamps.h"
#include "processor/sql/options/file_table.h"
#include "processor/sql/options/late_rows.h"
#include "processor/sql/options/outside_options.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/options/table_options.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/punctuation.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/table/topic_set.h"

namespace weir::processor {
namespace {

/// Whether an input or output is on this topic.
auto on_topic(const std::string& topic) {
  return [&topic](const auto& end) { return has_topic(end.table, topic); };
}

bool has_mini_batches(const std::vector<ast::Statement>& statements) {
  bool enabled = false;
  for (const ast::Statement& s : statements)
    if (const auto* set = std::get_if<ast::SetOption>(&s); set && set->option.key == "table.exec.mini-batch.enabled")
      enabled = equals_ignore_case(set->option.value, "true");
  return enabled;
}

}  // namespace

Result<CompiledJob> ScriptBinder::run(std::string_view script) {
  TRY_ASSIGN(auto statements, parse_script(script, job_.dialect));
  if (job_.dialect < Dialect::v0_3 || !has_mini_batches(statements)) return run(script, statements);
  ScriptBinder as_in_flink(job_.dialect);
  as_in_flink.replaces_first_rows_ = true;
  as_in_flink.later_format_counts_ = later_format_counts_;
  if (Result<CompiledJob> job = as_in_flink.run(script, statements)) {
    purpose_at_ = as_in_flink.purpose_at_;
    return job;
  }
  // Flink refuses the script.
  job_.warnings.emplace_back(
      "'table.exec.mini-batch.enabled' has no effect, because the script needs first rows that never change. "
      "Deduplication by event time drops late records; let the WATERMARK wait longer to keep them.");
  return run(script, statements);
}

Result<CompiledJob> ScriptBinder::run(std::string_view script, const std::vector<ast::Statement>& statements) {
  job_.sql = script;
  Result<CompiledJob> job = bind_statements(statements);
  if (job) return job;
  Error error = with_punctuation_advice(job.error(), script);
  if (error.code == ErrorCode::unknown_column || error.code == ErrorCode::nothing_to_run)
    cause_ = std::exchange(error.code, ErrorCode::invalid_argument);
  return error;
}

Status ScriptBinder::bind_statement(const ast::Statement& s) {
  if (auto* t = std::get_if<ast::CreateTable>(&s)) return create_table(*t);
  if (auto* v = std::get_if<ast::CreateView>(&s)) return create_view(*v);
  if (auto* d = std::get_if<ast::Drop>(&s)) return drop(*d);
  if (auto* i = std::get_if<ast::Insert>(&s)) return insert(*i);
  if (auto* q = std::get_if<ast::Query>(&s)) return query(*q);
  return apply_setting(std::get<ast::SetOption>(s).option, job_, idle_timeout_ms_);
}

Status ScriptBinder::check(const ast::Statement& statement) {
  only_checks_ = true;
  const size_t views = views_.size(), outputs = job_.outputs.size();
  Status bound = bind_statement(statement);
  if (!bound) forget_views(views_.size() - views);                                  // those of WITH
  if (std::holds_alternative<ast::Query>(statement)) job_.outputs.resize(outputs);  // it runs by itself
  return bound;
}

Result<Touches> ScriptBinder::touches_of(const std::string& name) {
  Touches out;
  const auto view = std::ranges::find(views_, name, &std::pair<std::string, Relation>::first);
  if (view == views_.end()) {
    TRY_ASSIGN(const int found, find_table({name, {}}));
    out.add_read(table(found));
    return out;
  }
  for (const int step : nodes_up_to(*this, view->second.node)) {
    if (const auto* scan = node(step).as<ScanNode>()) out.add_read(table(scan->input));
    if (const auto* lookup = node(step).as<LookupNode>()) out.add_read(*lookup->table);
  }
  return out;
}

Result<CompiledJob> ScriptBinder::bind_statements(const std::vector<ast::Statement>& statements) {
  for (const ast::Statement& s : statements) TRY(bind_statement(s));
  if (job_.outputs.empty())
    return sql_error({}, "the script has no INSERT INTO … SELECT, so it has no job to run", ErrorCode::nothing_to_run);
  TRY(finish());
  TRY(plan_early_rows());
  TRY(check_settings(job_));
  if (job_.dialect >= Dialect::v0_3 && has_setting(job_, "pipeline.auto-watermark-interval", "0"))
    job_.warnings.emplace_back(
        "'pipeline.auto-watermark-interval' = '0' has no effect: the watermark advances with every record, and late "
        "records are dropped; let the WATERMARK wait longer to keep them.");
  return std::move(job_);
}

Status ScriptBinder::add_side_outputs() {
  for (const PlanNode& step : job_.nodes) {
    if (!step.as<HoldNode>()) continue;
    const InputPlan& input = job_.inputs[static_cast<size_t>(node(step.inputs[0]).as<ScanNode>()->input)];
    if (!input.late_topic.empty())
      return sql_error({}, "a window over rows that change only counts its late rows; remove '" +
                               std::string(kLateTopic) + "' from `" + input.table.name + "`");
  }
  for (const InputPlan& input : job_.inputs) {
    for (const auto& [key, topic] :
         {std::pair(kUnreadableTopic, input.unreadable_topic), std::pair(kLateTopic, input.late_topic)}) {
      if (topic.empty()) continue;
      TRY(check_side_topic(key, topic));
      if (std::any_of(job_.outputs.begin(), job_.outputs.end(), on_topic(topic))) continue;
      OutputPlan& out = job_.outputs.emplace_back();
      out.table.name = out.table.topic = topic;
      out.node = -1;
    }
  }
  // The rows that a system outside the cluster refuses are written by its output.
  for (const OutputPlan& o : job_.outputs)
    if (o.table.outside) TRY(check_side_topic(kErrorTopic, refused_rows(*o.table.outside).topic));
  return {};
}

Status ScriptBinder::check_side_topic(const char* key, const std::string& topic) const {
  if (std::any_of(job_.inputs.begin(), job_.inputs.end(), on_topic(topic)))
    return sql_error(place_of(key, topic), "the job would read what it writes: it has a table on this topic");
  for (const OutputPlan& o : job_.outputs)
    if (o.is_insert() && o.table.topic == topic)
      return sql_error(place_of(key, topic), "an INSERT writes to topic `" + topic + "`; choose another one here");
  return {};
}

Position ScriptBinder::place_of(std::string_view key, const std::string& value) const {
  for (const auto& options : options_)
    for (const ast::Option& o : options)
      if (o.key == key && o.value == value) return o.value_at;
  return {};
}

std::string ScriptBinder::value_of(const std::vector<ast::Option>& options, std::string_view key) {
  auto it = std::find_if(options.begin(), options.end(), [&](const ast::Option& o) { return o.key == key; });
  return it == options.end() ? "" : it->value;
}

Status ScriptBinder::finish() {
  for (const auto& [t, name] : dropped_) tables_[t].name = name;
  for (size_t t = 0; t < tables_.size(); ++t)
    job_.inputs.push_back({tables_[t], {}, value_of(options_[t], kUnreadableTopic), value_of(options_[t], kLateTopic)});
  merge_equal_steps(job_);
  prune(job_);
  plan_database_inputs(job_);
  warn_of_uncommitted_partitions(job_);
  TRY(finish_stamps(job_));
  plan_changes(job_);
  TRY(plan_late_rows(job_));
  for (InputPlan& input : job_.inputs)
    if (input.table.source.idle_timeout_ms == 0 && !input.table.has_files())
      input.table.source.idle_timeout_ms = idle_timeout_ms_;
  if (!job_.settings.count("pipeline.name"))
    for (const OutputPlan& o : job_.outputs) job_.name += (job_.name.empty() ? "" : "+") + o.table.name;
  return job_.purpose == ScriptPurpose::rows ? Status{} : add_side_outputs();
}

Status ScriptBinder::plan_early_rows() {
  if (!wants_early_rows(job_)) return job_.early_fire_ms = 0, Status{};
  if (job_.early_fire_ms == 0)
    return sql_error({}, "'table.exec.emit.early-fire.enabled' needs 'table.exec.emit.early-fire.delay', too");
  if (auto backend = job_.settings.find("state.backend.type");
      backend != job_.settings.end() && backend->second == "rocksdb")
    return sql_error({}, "early rows need their windows in memory, not 'state.backend.type' = 'rocksdb'");
  std::vector<bool> suits(job_.nodes.size(), true);
  for (size_t n = job_.nodes.size(); n-- > 0;) {
    const PlanNode& node = job_.nodes[n];
    const auto* sink = node.as<SinkNode>();
    const auto* calc = node.as<CalcNode>();
    const bool replaces = sink ? job_.outputs[static_cast<size_t>(sink->output)].table.upsert
                               : (calc ? !calc->where : node.as<StampNode>() != nullptr) && suits[n];
    for (int input : node.inputs) suits[static_cast<size_t>(input)] = suits[static_cast<size_t>(input)] && replaces;
  }
  bool any = false;
  for (size_t n = 0; n < job_.nodes.size(); ++n) {
    auto* window = std::get_if<WindowAggregateNode>(&job_.nodes[n].step);
    if (!window || !suits[n] || window->window.slice_ms == 0) continue;
    window->early = any = true;
    for (OutputPlan& o : job_.outputs) {
      if (!o.is_insert()) continue;
      const std::vector<int> nodes = nodes_up_to(*this, o.node);
      o.updating = o.updating || std::find(nodes.begin(), nodes.end(), static_cast<int>(n)) != nodes.end();
    }
  }
  if (any) return {};
  return sql_error({},
                   "'table.exec.emit.early-fire.enabled' needs a GROUP BY over TUMBLE, HOP or CUMULATE windows, "
                   "without HAVING, that is written to a table with 'connector' = 'upsert-kafka'");
}

Result<CompiledJob> compile_any(std::string_view script, Dialect dialect, ErrorCode* cause) {
  TRY(check_script(script));
  ScriptBinder binder(dialect);
  auto job = contain("sql", [&] { return binder.run(script); });
  if (cause) *cause = binder.cause();
  return job;
}

Result<Touches> touches_of_table(std::string_view declarations, const std::string& name) {
  TRY_ASSIGN(const auto statements, parse_script(declarations));
  ScriptBinder binder(kNewestDialect);
  return contain("sql", [&]() -> Result<Touches> {
    for (const ast::Statement& statement : statements) TRY(binder.check(statement));
    return binder.touches_of(name);
  });
}

Result<CompiledJob> compile(std::string_view script, Dialect dialect) {
  ScriptBinder binder(dialect);
  TRY_ASSIGN(CompiledJob job, contain("sql", [&] { return binder.run(script); }));
  if (job.purpose == ScriptPurpose::plan) return sql_error(binder.purpose_at(), "EXPLAIN has no job to run");
  if (job.purpose == ScriptPurpose::rows)
    return sql_error(binder.purpose_at(),
                     "a SELECT by itself has no place for its rows; write INSERT INTO table SELECT …");
  return job;
}

}  // namespace weir::processor
