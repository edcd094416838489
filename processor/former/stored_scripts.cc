// Scripts that earlier releases have stored, and that today's rules refuse or read differently.
#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/util/contain.h"
#include "processor/expr/text.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/binders/script_binder.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser_impl.h"

namespace weir::processor {

namespace {

/// Whether release 0.1.0 accepted this option of a table with any value, and ignored it.
bool was_ignored(const ast::Option& option) {
  constexpr auto kPrefixes = std::to_array<std::string_view>(
      {"properties.", "sink.", "scan.topic-partition-discovery.", "scan.watermark.alignment.",
       "scan.watermark.emit.on-event.gap", "scan.parallelism", "json.map-null-key.",
       "json.encode.decimal-as-plain-number", "json.decode.json-parser.enabled", "value.fields-include"});
  return std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return option.key.starts_with(prefix); });
}

/// Finds an option, also behind `value.`. An empty `value` stands for any.
auto option_named(std::string_view key, std::string_view value = {}) {
  return [=](const ast::Option& o) {
    return o.key.ends_with(key) && (value.empty() || equals_ignore_case(o.value, value));
  };
}

void drop_ignored_options(std::vector<ast::Option>& options) {
  std::erase_if(options, was_ignored);
  // Without a time, 'timestamp' began with the first record, as the default does.
  if (std::ranges::none_of(options, option_named("scan.startup.timestamp-millis")))
    std::erase_if(options, option_named("scan.startup.mode", "timestamp"));
}

/// Whether release 0.1.0 ignored this setting, and it keeps the script from compiling.
bool is_refused_setting(const ast::Statement& statement) {
  const auto* set = std::get_if<ast::SetOption>(&statement);
  if (set == nullptr) return false;
  const std::string& key = set->option.key;
  if (key.starts_with("table.exec.emit.early-fire.")) return true;
  CompiledJob job;
  job.dialect = Dialect::v0_1;
  int64_t idle_timeout_ms = 0;
  return (key == "state.backend.type" || key == "parallelism.default" || key.ends_with(".path")) &&
         !apply_setting(set->option, job, idle_timeout_ms);
}

std::vector<Token> without_hints(std::vector<Token> tokens) {
  std::vector<Token> kept;
  bool in_hint = false;
  for (Token& token : tokens) {
    const bool begins = token.is("/*+");
    const bool ends = token.is("*/");
    if (token.kind == TokenKind::end || !(in_hint || begins)) kept.push_back(std::move(token));
    in_hint = begins || (in_hint && !ends);
  }
  return kept;
}

/// Whether release 0.1.0 could run the plan: each INSERT groups the rows of one table by aligned windows.
bool has_only_windows(const CompiledJob& job) {
  const bool steps = std::ranges::all_of(job.nodes, [](const PlanNode& node) {
    if (const auto* aggregate = node.as<WindowAggregateNode>()) return is_aligned(aggregate->window.kind);
    return node.as<ScanNode>() != nullptr || node.as<CalcNode>() != nullptr || node.as<SinkNode>() != nullptr;
  });
  return steps && job.purpose == ScriptPurpose::job;
}

/// Whether both releases accepted the setting with any value, and ignored it.
bool releases_ignored(const std::string& key) {
  constexpr auto kImplemented = std::to_array<std::string_view>(
      {"table.exec.source.idle-timeout", "table.exec.emit.early-fire.enabled", "table.exec.emit.early-fire.delay",
       "table.local-time-zone", "execution.checkpointing.interval", "execution.state-recovery.path",
       "execution.savepoint.path"});
  return (key.starts_with("table.") || key.starts_with("execution.")) && std::ranges::count(kImplemented, key) == 0;
}

std::string warning_about(const std::string& what) {
  return what +
         " has no effect on this job, because the release that started it ignored it. In Flink it can change the "
         "rows; `weir sql --check` tells whether a new job can have it.";
}

/// Removes the settings that the releases ignored, and returns the warnings about these and about hints.
std::vector<std::string> drop_ignored_settings(const std::vector<Token>& tokens,
                                               std::vector<ast::Statement>& statements) {
  std::vector<std::string> warnings;
  std::erase_if(statements, [&](const ast::Statement& statement) {
    const auto* set = std::get_if<ast::SetOption>(&statement);
    if (set == nullptr || !releases_ignored(set->option.key)) return false;
    if (!leaves_rows_alone(set->option)) warnings.push_back(warning_about("The setting '" + set->option.key + "'"));
    return true;
  });
  bool in_hint = false;
  for (const Token& token : tokens) {
    in_hint = token.is("/*+") || (in_hint && !token.is("*/"));
    if (in_hint && token.is("STATE_TTL")) warnings.push_back(warning_about("The hint STATE_TTL"));
  }
  std::ranges::sort(warnings);
  warnings.erase(std::unique(warnings.begin(), warnings.end()), warnings.end());
  return warnings;
}

Result<CompiledJob> compile_as_second_release(std::string_view script) {
  TRY_ASSIGN(const std::vector<Token> tokens, tokenize(script));
  TRY_ASSIGN(std::vector<ast::Statement> statements, Parser(tokens, Dialect::v0_1).script());
  std::vector<std::string> warnings = drop_ignored_settings(tokens, statements);
  TRY_ASSIGN(CompiledJob job, ScriptBinder(Dialect::v0_1).run(script, statements));
  if (job.purpose != ScriptPurpose::job) return compile(script, Dialect::v0_1);  // for its error
  job.warnings.insert(job.warnings.end(), warnings.begin(), warnings.end());
  return job;
}

Result<CompiledJob> compile_as_first_release(std::string_view script) {
  TRY_ASSIGN(const std::vector<Token> tokens, tokenize(script));
  TRY_ASSIGN(std::vector<ast::Statement> statements, Parser(without_hints(tokens), Dialect::v0_1).script());
  std::vector<std::string> warnings = drop_ignored_settings(tokens, statements);
  warnings.emplace_back(
      "Some options, settings or hints of the script have no effect on this job, because the release that started it "
      "ignored them; `weir sql --check` names them.");
  std::erase_if(statements, is_refused_setting);
  std::set<std::string> needs_all_fields;  // tables
  for (ast::Statement& statement : statements) {
    auto* table = std::get_if<ast::CreateTable>(&statement);
    if (table == nullptr) continue;
    drop_ignored_options(table->options);
    // The binder refuses it beside 'json.ignore-parse-errors', with which it skips incomplete records.
    if (std::erase_if(table->options, option_named("json.fail-on-missing-field", "true")) > 0)
      needs_all_fields.insert(table->name.text);
  }
  TRY_ASSIGN(CompiledJob job, ScriptBinder(Dialect::v0_1).run(script, statements));
  for (InputPlan& input : job.inputs)
    if (auto* json = std::get_if<JsonFormat>(&input.table.format))
      json->fail_on_missing_field = needs_all_fields.contains(input.table.name);
  job.warnings.insert(job.warnings.end(), warnings.begin(), warnings.end());
  return job;
}

/// Releases 0.1.0 and 0.1.1 ignored settings, hints and options that compile() implements or refuses. These stay
/// without effect, and are named in the job's `warnings`.
Result<CompiledJob> compile_released(std::string_view script) {
  Result<CompiledJob> job = contain("sql", [&] { return compile_as_second_release(script); });
  if (job) return job;
  Result<CompiledJob> older = contain("sql", [&] { return compile_as_first_release(script); });
  return older && has_only_windows(*older) ? std::move(older) : std::move(job);
}

/// Release 0.3.0 took the later of 'format' and 'value.format'. A job that it has stored keeps that rule.
Result<CompiledJob> compile_marked(std::string_view script, Dialect dialect) {
  Result<CompiledJob> job = compile(script, dialect);
  if (job || script.find("value.format") == std::string_view::npos) return job;
  ScriptBinder binder(dialect);
  binder.let_later_format_count();
  Result<CompiledJob> older = contain("sql", [&] { return binder.run(script); });
  if (!older || older->purpose != ScriptPurpose::job) return job;
  older->warnings.emplace_back(
      "A table has both 'format' and 'value.format'. This job uses 'value.format', but Flink would use 'format'; "
      "remove one of them.");
  return older;
}

}  // namespace

Result<CompiledJob> compile_stored(std::string_view stored, Dialect dialect) {
  const std::string_view script = script_as_written(stored);
  Result<CompiledJob> job = dialect == Dialect::v0_1 ? compile_released(script) : compile_marked(script, dialect);
  if (job) job->sql = stored;  // checkpoints have its hash
  return job;
}

}  // namespace weir::processor
