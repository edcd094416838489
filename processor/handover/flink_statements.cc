#include <algorithm>
#include <set>

#include "processor/expr/text.h"
#include "processor/handover/continued_query.h"
#include "processor/handover/handover.h"
#include "processor/handover/refusal.h"
#include "processor/handover/window_steps.h"
#include "processor/plan/plan.h"
#include "processor/sql/flink_script.h"
#include "processor/sql/options/tuning_options.h"
#include "processor/sql/session.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {
namespace {

using TableOptions = std::vector<ast::Option>;

constexpr int64_t kFlinkCheckpointMsMax = 10'000;  // its commits show that the job is alive

/// Settings that name code, clusters, catalogs or savepoints had no effect here, and must have none there.
bool is_setting_for_flink(const std::string& key) {
  for (const char* prefix : {"table.exec.", "table.optimizer.", "table.local-time-zone", "parallelism.default",
                             "pipeline.max-parallelism", "state.backend.type", "restart-strategy"})
    if (key.starts_with(prefix)) return true;
  return false;
}

/// A reader without a partition holds the watermark back for ever. In a job without state, it may wait for a slot
/// unnoticed, and prevent all checkpoints. 'scan.parallelism' is no remedy, as it changes the order of the records.
int64_t flink_parallelism_max(const CompiledJob& job, const HandoverPlan& plan, const HandoverBoundary& boundary) {
  int64_t most = 1, fewest_timed = INT64_MAX;
  for (size_t i = 0; i < job.inputs.size(); ++i) {
    const int64_t partitions = std::ssize(boundary.inputs[i].start);
    most = std::max(most, partitions);
    if (job.inputs[i].table.watermark) fewest_timed = std::min(fewest_timed, partitions);
  }
  if (follows_event_time(job)) return fewest_timed;
  return plan.kind == HandoverKind::stateless ? most : INT64_MAX;
}

std::map<std::string, std::string> flink_job_settings(const CompiledJob& job, int64_t parallelism_max,
                                                      const FlinkOptions& flink) {
  std::map<std::string, std::string> out = flink.settings;  // the first value of a key stays
  for (const auto& setting : job.settings)
    if (is_setting_for_flink(setting.first)) out.insert(setting);
  const int64_t interval_ms = job.checkpoint_interval_ms > 0 ? job.checkpoint_interval_ms : kFlinkCheckpointMsMax;
  out.insert({
      {"pipeline.name", flink.job_name.empty() ? job.name : flink.job_name},
      {"parallelism.default", std::to_string(std::max(flink.parallelism, 1))},
      {"execution.checkpointing.interval",
       std::to_string(std::clamp<int64_t>(interval_ms, 100, kFlinkCheckpointMsMax)) + " ms"},
      // The gateway's own configuration may say otherwise.
      {"execution.runtime-mode", "streaming"},
      {"table.dml-sync", "false"},
      {"table.exec.sink.require-on-conflict", "false"},
      {"table.exec.source.idle-timeout", "0 ms"},
      {"table.exec.state.ttl", "0 ms"},
      {"table.local-time-zone", "UTC"},
  });
  if (parse_int(out["parallelism.default"]).value_or(1) > parallelism_max)
    out["parallelism.default"] = std::to_string(parallelism_max);
  return out;
}

void put_option(TableOptions& options, const std::string& key, const std::string& value) {
  std::erase_if(options, [&](const ast::Option& o) { return o.key == key; });
  options.push_back({key, value, {}, {}});
}

std::string option_in(const TableOptions& options, std::string_view key) {
  const auto found = std::ranges::find(options, key, &ast::Option::key);
  return found == options.end() ? "" : found->value;
}

void put_start_offsets(TableOptions& options, const std::vector<Offset>& offsets) {
  std::string list;
  for (size_t p = 0; p < offsets.size(); ++p)
    list += (p == 0 ? "partition:" : ";partition:") + std::to_string(p) + ",offset:" + std::to_string(offsets[p]);
  put_option(options, "scan.startup.mode", "specific-offsets");
  put_option(options, "scan.startup.specific-offsets", list);
}

/// The columns of CREATE TABLE … AS, which Flink takes neither as temporary nor in a statement set.
std::string declared_columns(const Table& table) {
  std::string columns, key;
  for (const TableColumn& c : table.columns)
    columns += (columns.empty() ? "" : ", ") + quoted_name(c.name) + " " + described_type(c);
  for (const std::string& name : table.primary_key) key += (key.empty() ? "" : ", ") + quoted_name(name);
  return "(" + columns + (key.empty() ? "" : ", PRIMARY KEY (" + key + ") NOT ENFORCED") + ")";
}

class FlinkWriter {
 public:
  FlinkWriter(const CompiledJob& job, const HandoverPlan& plan, HandoverBoundary boundary, const FlinkOptions& flink,
              const ScriptText& script)
      : job_(job), plan_(plan), boundary_(std::move(boundary)), flink_(flink), script_(script) {}

  Status add(const ast::Statement& statement) {
    if (const auto* insert = std::get_if<ast::Insert>(&statement)) {
      const std::string into = script_.text(script_.index(insert->table.at), script_.begin_of(*insert->select));
      return add_insert(insert->table, into, *insert->select);
    }
    if (const auto* view = std::get_if<ast::CreateView>(&statement)) {
      continued_.add(*view);
      const size_t rest = script_.end_of(view->name);
      return declare("VIEW", view->name, script_.text(rest, script_.end_from(rest)));
    }
    const auto* table = std::get_if<ast::CreateTable>(&statement);
    return table ? add_table(*table) : Status();
  }

  FlinkStatements finish() {
    FlinkStatements out;
    for (const auto& [key, value] : flink_job_settings(job_, flink_parallelism_max(job_, plan_, boundary_), flink_))
      out.setup.push_back("SET " + sql_literal(key) + " = " + sql_literal(value));
    std::vector<std::string> created;
    for (auto d = declared_.rbegin(); d != declared_.rend(); ++d) {
      if (!needed_.contains(d->name->text)) continue;
      need_names_from(*d->name);
      out.setup.push_back("DROP TEMPORARY " + d->kind + " IF EXISTS " + full_name(*d->name));
      created.push_back("CREATE TEMPORARY " + d->kind + " " + full_name(*d->name) + " " + d->rest);
    }
    out.setup.insert(out.setup.end(), created.rbegin(), created.rend());
    std::string set = "STATEMENT SET BEGIN\n";
    for (const std::string& insert : inserts_) set += insert + ";\n";
    out.explain = "EXPLAIN " + (inserts_.size() == 1 ? inserts_[0] : set + "END");
    out.insert = inserts_.size() == 1 ? inserts_[0] : "EXECUTE " + set + "END";
    return out;
  }

 private:
  struct Declared {
    std::string kind;
    const ast::Name* name;
    std::string rest;
  };

  std::string full_name(const ast::Name& name) const {
    return script_.text(script_.index(name.at), script_.end_of(name));
  }

  /// The place of the table among the inputs or outputs; their number if it has none.
  static size_t place_in(const auto& ends, const ast::Name& table) {
    return static_cast<size_t>(std::ranges::find(ends, table.text, [](const auto& e) { return e.table.name; }) -
                               ends.begin());
  }

  void need_names_from(const ast::Name& first) {
    for (size_t t = script_.index(first.at), end = script_.end_from(t); t < end; ++t)
      if (script_[t].kind != TokenKind::string) needed_.insert(script_[t].text);
  }

  ContinuedQuery::HeldOptions held_options() const {
    ContinuedQuery::HeldOptions out;
    for (size_t i = 0; i < job_.inputs.size(); ++i)
      put_start_offsets(out[job_.inputs[i].table.name], boundary_.inputs[i].held);
    return out;
  }

  Status declare(const char* kind, const ast::Name& name, std::string rest) {
    if (std::ranges::any_of(declared_, [&](const Declared& d) { return d.name->text == name.text; }))
      return handover_refusal("the script declares `" + name.text + "` twice", kChangeScript);
    declared_.push_back({kind, &name, std::move(rest)});
    return {};
  }

  /// Several tables may share an output, and hints may give one table several.
  size_t output_of(const ast::Name& table, const TableOptions& hints = {}) const {
    const std::string topic = option_in(effective_options(options_.at(table.text), hints, kNewestDialect), "topic");
    const auto is_it = [&](const OutputPlan& o) {
      return o.table.outside ? o.table.name == table.text : o.table.topic == topic;
    };
    return static_cast<size_t>(std::ranges::find_if(job_.outputs, is_it) - job_.outputs.begin());
  }

  Status add_insert(const ast::TableName& table, const std::string& into, const ast::Select& query) {
    const size_t output = output_of(table, table.hints), first = script_.begin_of(query);
    if (output >= plan_.outputs.size()) return handover_refusal("`" + table.text + "` is not a topic");
    std::string text = script_.text(first, script_.end_from(first));
    if (plan_.kind != HandoverKind::stateless && plan_.outputs[output] != HandoverKind::read_again) {
      TRY_ASSIGN(text, continued_.text(query, boundary_.written_until_ms[output]));
    }
    need_names_from(table);
    inserts_.push_back("INSERT INTO " + into + " " + text);
    return {};
  }

  Status add_table(const ast::CreateTable& table) {
    const auto excludes = [&](const char* part) { return std::ranges::count(table.like->excluded, part) > 0; };
    const TableOptions inherited = table.like && !excludes("OPTIONS") ? options_[table.like->table.text]
                                                                      : TableOptions();
    const TableOptions& options = options_[table.name.text] = effective_options(inherited, table.options,
                                                                                kNewestDialect);
    const size_t first = script_.end_of(table.name), output = output_of(table.name);
    std::string rest = script_[first].is("(") ? script_.text(first, script_.end_from(first + 1) + 1) : "";
    if (table.as && output < plan_.outputs.size()) rest = declared_columns(job_.outputs[output].table);
    rest += " WITH " + option_list(flink_options(table.name, options));
    if (table.like) {
      rest += " LIKE " + full_name(table.like->table) + " (EXCLUDING OPTIONS";
      for (const std::string& part : table.like->excluded)
        if (part != "OPTIONS") rest += " EXCLUDING " + part;
      rest += excludes("WATERMARKS") ? ")" : " OVERWRITING WATERMARKS)";
    }
    TRY(declare("TABLE", table.name, std::move(rest)));
    return table.as ? add_insert({table.name, {}}, full_name(table.name), *table.as) : Status();
  }

  TableOptions flink_options(const ast::Name& table, const TableOptions& declared) const {
    const std::string connector = option_in(declared, "connector");
    if (connector == "print") return declared;
    if (!connector.ends_with("kafka")) return {{"connector", "blackhole", {}, {}}};  // or the job does not use it
    TableOptions out = declared;
    std::erase_if(out, [](const ast::Option& o) { return !is_passed_to_flink(o.key); });
    for (const std::string& key : missing_registry_urls(out))
      put_option(out, key, flink_.registry_url.empty() ? guessed_registry_url(flink_.bootstrap) : flink_.registry_url);
    const size_t input = place_in(job_.inputs, table),
                 output = std::min(place_in(job_.outputs, table), output_of(table));
    if (output < plan_.outputs.size()) add_sink_options(output, declared, out);
    for (const auto& [key, value] : flink_.properties) put_option(out, "properties." + key, value);
    put_option(out, "properties.bootstrap.servers", flink_.bootstrap);
    put_option(out, "properties.client.id", flink_.client_id);
    if (input < job_.inputs.size()) add_source_options(input, out);
    return out;
  }

  void add_sink_options(size_t output, const TableOptions& declared, TableOptions& out) const {
    const Table& table = job_.outputs[output].table;
    // The windows of a group stay in one partition, and so in order.
    if (plan_.outputs[output] == HandoverKind::windows && !table.key_format && table.partitioner == Partitioner::by_key)
      put_option(out, "sink.partitioner", "fixed");
    if (!table.exactly_once) return;
    put_option(out, "sink.delivery-guarantee", "exactly-once");
    put_option(out, "sink.transactional-id-prefix",
               option_in(declared, "sink.transactional-id-prefix") + flink_.client_id + "-" +
                   std::to_string(declared_.size()));
    // Flink's default is an hour, which is more than a node allows.
    const std::string timeout = option_in(declared, "properties.transaction.timeout.ms");
    put_option(out, "properties.transaction.timeout.ms", timeout.empty() ? "900000" : timeout);
  }

  void add_source_options(size_t input, TableOptions& out) const {
    const Table& table = job_.inputs[input].table;
    put_option(out, "properties.client.id.prefix", flink_.client_id);
    put_option(out, "properties.isolation.level", "read_committed");
    if (!flink_.group.empty()) put_option(out, "properties.group.id", flink_.group);
    if (!table.upsert) {
      put_start_offsets(out, boundary_.inputs[input].start);
      put_option(out, "scan.topic-partition-discovery.interval",
                 std::to_string(table.source.partition_discovery_ms) + " ms");
    }
    if (table.watermark && follows_event_time(job_)) put_option(out, "scan.watermark.emit.strategy", "on-event");
    if (!plan_.ignores_errors && job_.inputs[input].unreadable_topic.empty()) return;
    for (const std::string prefix : {"", "key.", "value."}) {
      if (prefix == "value." && !table.upsert && !option_in(out, "format").empty()) continue;  // 'format' overrides it
      if (const std::string format = option_in(out, prefix + "format"); format.ends_with("json") || format == "csv")
        put_option(out, prefix + format + ".ignore-parse-errors", "true");
    }
  }

  const CompiledJob& job_;
  const HandoverPlan& plan_;
  const HandoverBoundary boundary_;
  const FlinkOptions& flink_;
  const ScriptText& script_;
  ContinuedQuery continued_{script_, held_options()};
  std::map<std::string, TableOptions> options_;  // by table, as the script has them
  std::vector<Declared> declared_;
  std::vector<std::string> inserts_;
  std::set<std::string> needed_;  // words that may name a table or view
};

}  // namespace

Result<FlinkStatements> flink_statements(const CompiledJob& job, const HandoverPlan& plan,
                                         const HandoverBoundary& boundary, const FlinkOptions& flink) {
  TRY_ASSIGN(const std::vector<ast::Statement> statements, parse_script(job.sql, job.dialect));
  TRY_ASSIGN(std::vector<Token> tokens, tokenize(job.sql));
  const ScriptText script(std::move(tokens));
  HandoverBoundary whole = boundary;
  whole.inputs.resize(job.inputs.size(), {{0}, {0}});
  whole.written_until_ms.resize(plan.outputs.size());
  FlinkWriter writer(job, plan, std::move(whole), flink, script);
  for (const ast::Statement& statement : statements) TRY(writer.add(statement));
  return writer.finish();
}

}  // namespace weir::processor
