#include "processor/host/select/rows/cluster_tables.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_writer.h"
#include "processor/expr/text.h"
#include "processor/record_header.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/samples/topic_sample.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/passwords.h"
#include "processor/sql/syntax/script_limits.h"

namespace weir::processor::host {
namespace {

std::string without_leading_blanks(const std::string& text) {
  return text.substr(std::min(text.find_first_not_of(" \t\n"), text.size()));
}

std::vector<ClusterTable> every_table(const JobTables& jobs, const std::set<std::string>& topics) {
  std::vector<ClusterTable> out;
  const std::vector<std::string> declared = jobs.names();
  out.reserve(declared.size() + topics.size());
  for (const std::string& name : declared) out.push_back({name});
  for (const std::string& topic : topics)
    if (!is_unlisted_topic(topic) && std::ranges::count(declared, topic) == 0) out.push_back({topic, true});
  return out;
}

std::string unknown_table(const ast::Name& name, std::vector<std::string> known, const std::vector<ClusterTable>& all) {
  for (const ClusterTable& table : all) known.push_back(table.name);
  const std::string near = nearest_name(name.text, known);
  return sql_error(name.at, fmt::format("unknown table `{}`; {}", name.text,
                                        near.empty() ? "there is no such topic either, and SHOW TABLES lists all"
                                                     : "did you mean `" + near + "`?"))
      .detail;
}

/// Nobody has chosen the types of an inferred table, so a record must not be changed to fit them.
void forbid_guesses(Format& format) {
  if (auto* json = std::get_if<JsonFormat>(&format)) json->exact_types = true;
  if (auto* protobuf = std::get_if<ProtobufFormat>(&format)) protobuf->exact_types = true;
  // In a union, the defaults of a record apply only to records of its name, and not to a type that the sample lacks.
  if (auto* avro = std::get_if<AvroFormat>(&format); avro && avro->schema.starts_with('{'))
    avro->schema = "[" + avro->schema + "]";
}

// No topic has these names.
constexpr const char *kAsideFromInferred = "left out of an inferred table", *kAsideFromDeclared = "left out";

UnfitRecord set_aside_record(const OutputRow& row) {
  const auto header = [&](std::string_view name) {
    for (const auto& [key, value] : row.headers)
      if (key == name) return value.value_or("");
    return std::string();
  };
  const auto number = [&](std::string_view name) { return parse_int(header(name)).value_or(-1); };
  return {
      {header(kErrorTopicHeader), static_cast<PartitionId>(number(kErrorPartitionHeader)), number(kErrorOffsetHeader)},
      header(kErrorMessageHeader)};
}

}  // namespace

std::string TableListing::row_json(size_t row) const {
  JsonWriter w;
  w.begin_object();
  for (size_t c = 0; c < titles.size(); ++c) w.field(titles[c], rows[row][c]);
  return w.end_object().take();
}

ClusterTables ClusterTables::find(const std::string& sql, const std::vector<std::string>& scripts,
                                  const std::set<std::string>& topics, const std::vector<OthersJob>& others) {
  const std::optional<Inquiry> inquiry = Inquiry::parse(sql);
  if (!inquiry && (!check_script(sql) || !lacks_tables(sql))) return {sql};
  JobTables jobs(scripts, others, topics);
  if (inquiry && inquiry->kind == Inquiry::Kind::tables) return {sql, every_table(jobs, topics)};

  ClusterTables out{inquiry ? inquiry->query() : quote_topics(sql, topics)};
  jobs.drop_tables(out.sql);
  const TableNames names = table_names(out.sql);
  if (const auto lent = jobs.definitions_for(names.undeclared)) {
    for (const SqlSession::Definition& d : *lent) out.tables.push_back({d.name, false, without_leading_blanks(d.text)});
  } else {
    out.problem = lent.error().detail;
  }
  size_t assumed = 0;
  for (const ast::Name& name : names.undeclared) {
    if (out.table(name.text) || !out.problem.empty()) continue;
    // shop.orders is not the topic `orders`.
    if (const std::string topic = name_as_written(out.sql, name); topic != name.text || !topics.contains(topic)) {
      out.problem = unknown_table({topic, name.at}, names.declared, every_table(jobs, topics));
      out.unknown = topic;
    } else if (++assumed > kTopicsMax) {
      out.problem = sql_error(name.at, fmt::format("a script may use {} topics without CREATE TABLE", kTopicsMax))
                        .detail;
    } else {
      out.tables.push_back({.name = name.text, .assumed = true});
    }
  }
  out.writes = names.writes;
  if (const Status harmless = out.problem.empty() ? jobs.require_harmless(names.undeclared) : Status(); !harmless) {
    out.problem = harmless.error().detail;
    out.only_describes = true;
    if (out.writes) out.tables.clear();  // or they would be offered for the job's script
    return out;
  }
  if (!out.writes) return out;
  // An inferred table depends on when it is inferred, and that of another job on which jobs there are.
  const auto lent = std::ranges::find_if(names.undeclared, [&](const ast::Name& n) { return out.table(n.text); });
  out.problem = lent == names.undeclared.end()
                    ? ""
                    : sql_error(lent->at, "unknown table `" + lent->text + "`; a job has to declare its tables").detail;
  return out;
}

void ClusterTables::refuse_private_tables() {
  for (const ClusterTable& lent : tables) {
    if (lent.assumed || !problem.empty()) continue;
    const Result<Touches> touches = touches_of_table(declarations(), lent.name);
    if (!touches || (touches->files.empty() && touches->secrets.empty())) continue;
    problem = fmt::format(
        "`{}` comes from a job that anybody could have submitted, and uses {}; declare it with CREATE TABLE", lent.name,
        touches->outside());
    only_describes = true;
  }
}

std::string ClusterTables::declarations() const {
  std::string out;
  for (const ClusterTable& t : tables) out += t.sql + "\n";
  return out;
}

SqlSession::Script ClusterTables::script() const {
  const std::string before = declarations();
  return {before + sql, static_cast<size_t>(std::ranges::count(before, '\n'))};
}

Result<CompiledJob> ClusterTables::compile(bool* only_declares) const {
  if (!problem.empty()) return Error(ErrorCode::invalid_argument, "sql", problem);
  const SqlSession::Script whole = script();
  ErrorCode cause = ErrorCode::none;
  auto job = compile_any(whole.text, kNewestDialect, &cause);
  if (only_declares) *only_declares = cause == ErrorCode::nothing_to_run;
  if (job) return job;
  Error error = whole.in_statement(job.error());
  const auto empty = std::ranges::find_if(tables, [](const ClusterTable& t) { return t.assumed && t.sampled == 0; });
  if (empty != tables.end() && cause == ErrorCode::unknown_column)
    error.detail += fmt::format(" (topic `{}` has no records to take columns from)", empty->name);
  return error;
}

const ClusterTable* ClusterTables::table(const std::string& name) const {
  const auto found = std::ranges::find(tables, name, &ClusterTable::name);
  return found == tables.end() ? nullptr : &*found;
}

Result<TableListing> ClusterTables::answer(const Inquiry& inquiry, const SqlSession& own) const {
  if (inquiry.kind == Inquiry::Kind::tables) {
    TableListing out{{"table", "source"}};
    const std::vector<std::string> declared = own.names();
    for (const std::string& name : declared) out.rows.push_back({name, "session"});
    for (const ClusterTable& t : tables)
      if (std::ranges::count(declared, t.name) == 0) out.rows.push_back({t.name, t.assumed ? "topic" : "job"});
    return out;
  }
  if (!problem.empty() && !only_describes)  // the position is not one of the inquiry
    return Error(ErrorCode::invalid_argument, "sql", without_position(problem));
  SqlSession all;
  all.add_tables(script().text);
  if (inquiry.kind == Inquiry::Kind::declaration) {
    for (const SqlSession::Definition& d : all.definitions_for(quoted_name(inquiry.table)))
      if (d.name == inquiry.table) return TableListing{{"sql"}, {{hide_passwords(without_leading_blanks(d.text))}}};
  }
  const ClusterTables described{sql, tables};
  TRY_ASSIGN(const CompiledJob query, described.compile());
  TableListing out{{"column", "type"}};
  for (const TableColumn& c : query.outputs[0].table.columns) out.rows.push_back({c.name, described_type(c)});
  return out;
}

std::string ClusterTables::as_job(const CompiledJob& query) const {
  std::vector<std::string> statements = SqlSession::statements(sql);
  if (statements.empty()) statements = SqlSession::statements(sql + ";");
  if (statements.empty()) statements = SqlSession::statements(sql + "\n;");  // behind a comment
  std::string name = "result";
  if (!query.inputs.empty()) name = query.inputs[0].table.name + "_result";
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  const OutputPlan& rows = query.outputs[0];
  std::vector<std::string> key;
  std::ranges::transform(rows.table.key_columns, std::back_inserter(key), quoted_name);
  const std::string
      sink = rows.updating && !key.empty()
                 ? fmt::format(
                       "CREATE TABLE `{0}` (PRIMARY KEY ({1}) NOT ENFORCED)\nWITH ('connector' = 'upsert-kafka', "
                       "'topic' = '{0}', 'key.format' = 'json', 'value.format' = 'json') AS\n",
                       name, fmt::join(key, ", "))
                 : fmt::format(
                       "CREATE TABLE `{0}` WITH ('connector' = 'kafka', 'topic' = '{0}', 'format' = 'json') AS\n",
                       name);
  std::string out = declarations();
  for (const std::string& statement : statements) {
    const auto parsed = parse_script(statement);
    const bool selects = parsed && parsed->size() == 1 && std::holds_alternative<ast::Query>(parsed->front());
    out += (out.empty() ? "" : "\n") + (selects ? sink : "") + without_leading_blanks(statement) + "\n";
  }
  return out;
}

void LeftOut::set_aside(const ClusterTables& tables, CompiledJob& query) {
  std::set<std::string> asides;
  for (InputPlan& input : query.inputs) {
    const ClusterTable* table = tables.table(input.table.name);
    auto* json = std::get_if<JsonFormat>(&input.table.format);
    if (table && table->assumed && (json || registry_of(input.table.format) || mixes_text(input.table))) {
      forbid_guesses(input.table.format);
      if (input.table.key_format) forbid_guesses(*input.table.key_format);
      // A query that follows its topic cannot start again for one stray value.
      if (json && !query.bounded()) json->ignore_parse_errors = true;
      input.unreadable_topic = kAsideFromInferred;
    } else if (!input.unreadable_topic.empty()) {
      input.unreadable_topic = kAsideFromDeclared;
    }
    if (!input.unreadable_topic.empty()) asides.insert(input.unreadable_topic);
  }
  for (const std::string& name : asides) {
    OutputPlan& aside = query.outputs.emplace_back();
    aside.table.name = aside.table.topic = name;
    aside.node = -1;
  }
}

bool LeftOut::mixes_text(const Table& table) {
  return std::holds_alternative<RawFormat>(table.format) && table.columns.front().computed;
}

std::string LeftOut::misfits_note(const JobCore& core) {
  const Misfits misfits = core.stats().misfits;
  if (misfits.count == 0) return {};
  const PartitionOrigin from = core.origin(misfits.input, misfits.partition);
  return fmt::format("{} a value that does not fit its column and counts as NULL; the first is {}/{}/{}: {}",
                     misfits.count == 1 ? "1 record has" : fmt::format("{} records have", misfits.count), from.topic,
                     from.partition, misfits.offset, misfits.why);
}

void LeftOut::take(const JobCore& core, std::vector<OutputRow>& rows) {
  const auto is_aside = [](const OutputRow& row) { return row.output > 0; };
  for (const OutputRow& row : rows) {
    if (!is_aside(row)) continue;
    const bool is_inferred = core.job().outputs[static_cast<size_t>(row.output)].table.topic == kAsideFromInferred;
    if (!unfit_ && is_inferred && is_structured(row.value)) unfit_ = set_aside_record(row);
    if (!first_.empty()) continue;
    const auto [place, why] = set_aside_record(row);
    first_ = fmt::format("{}/{}/{}: {}", place.topic, place.partition, place.offset, why);
  }
  std::erase_if(rows, is_aside);
  if (const Misfits misfits = core.stats().misfits; !unfit_ && misfits.count > 0 && misfits.is_too_narrow) {
    const PartitionOrigin from = core.origin(misfits.input, misfits.partition);
    unfit_ = {{from.topic, from.partition, misfits.offset}, misfits.why};
  }
}

}  // namespace weir::processor::host
