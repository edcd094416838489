#include <algorithm>

#include "processor/functions/column_conversion.h"
#include "processor/functions/stamped.h"
#include "processor/sql/binders/change_plan.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/binders/not_null.h"
#include "processor/sql/binders/script_binder.h"
#include "processor/sql/binders/sink_constraints.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/sql/binders/window_binder.h"
#include "processor/sql/options/format_options.h"
#include "processor/sql/options/table_options.h"
#include "processor/table/file_options.h"
#include "processor/table/topic_set.h"
#include "processor/table/values.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {
namespace {

/// Why a table cannot take rows, whatever they are; otherwise "".
std::string write_refusal(const Table& t) {
  if (t.generated) return "`" + t.name + "` has 'connector' = 'datagen': a job can read it, but not write to it";
  if (const auto* csv = std::get_if<CsvFormat>(&t.format); csv && csv->of_file && csv->header)
    return "files are written without a header; remove 'csv.header' from `" + t.name + "`";
  if (const std::string path = writes_part_files(t) ? t.outside->option("path") : "";
      path.starts_with('~') ||
      (path.substr(0, path.find('/')).ends_with(':') && local_path(path) == path && s3_url(path).empty()))
    return "the 'path' of `" + t.name + "` would create a folder named `" + path.substr(0, path.find('/')) +
           "`; write /FOLDER or s3://BUCKET/PREFIX";
  return format_write_refusal(t);
}

/// Adds the values of PARTITION (…) to the query, and their columns to `given`.
Status add_partition_values(const ast::Insert& i, const Table& t, std::vector<size_t>& given, Relation& query) {
  std::vector<size_t> fixed;
  for (const auto& [name, value] : i.partition) {
    if (std::ranges::count(t.partition_columns, name.text) == 0)
      return sql_error(name.at, "`" + t.name + "` is not PARTITIONED BY `" + name.text + "`" +
                                    name_hint(name.text, t.partition_columns));
    if (!value) continue;
    const auto c = static_cast<size_t>(std::ranges::find(t.columns, name.text, &TableColumn::name) - t.columns.begin());
    if (std::ranges::count(fixed, c) > 0) return sql_error(name.at, "column `" + name.text + "` is there twice");
    TRY_ASSIGN(ExprPtr constant, bind_over(*value, Relation(query.dialect), t.name));
    if (unstamped_call(constant))
      return sql_error(value->at, "PARTITION takes constants; give other values in the SELECT");
    TRY_ASSIGN(constant, exact_cast(constant, t.columns[c].type, false, value->at));
    query.columns.push_back({name.text, std::move(constant), Relation::Role::plain, value->at});
    fixed.push_back(c);
    std::erase(given, c);
  }
  if (const size_t selected = query.columns.size() - fixed.size(); !fixed.empty() && selected != given.size())
    return sql_error(i.select->at, "besides those of PARTITION, the table takes " + std::to_string(given.size()) +
                                       " columns, the SELECT gives " + std::to_string(selected));
  given.insert(given.end(), fixed.begin(), fixed.end());
  return {};
}

}  // namespace

Result<std::vector<size_t>> ScriptBinder::inserted_columns(const ast::Insert& i, const Table& t) {
  std::vector<size_t> out;
  if (i.columns.empty()) {
    for (size_t c = 0; c < t.columns.size(); ++c)
      if (t.columns[c].is_written()) out.push_back(c);
    return out;
  }
  std::vector<std::string> names;
  for (const TableColumn& c : t.columns)
    if (c.is_written()) names.push_back(c.name);
  for (const ast::Name& n : i.columns) {
    size_t c = 0;
    while (c < t.columns.size() && (t.columns[c].name != n.text || !t.columns[c].is_written())) ++c;
    if (c == t.columns.size())
      return unknown_column_error(n.at, n.text, " of `" + t.name + "`" + name_hint(n.text, names));
    if (std::find(out.begin(), out.end(), c) != out.end())
      return sql_error(n.at, "column `" + n.text + "` is there twice");
    out.push_back(c);
  }
  return out;
}

Status ScriptBinder::insert(const ast::Insert& i) {
  TRY(set_purpose(i.explain ? ScriptPurpose::plan : ScriptPurpose::job, i.explain.value_or(i.table.at)));
  TRY_ASSIGN(int sink, find_table(i.table));
  if (!i.table.hints.empty()) {
    TRY_ASSIGN(sink, table_with(sink, i.table));
  }
  const Table t = tables_[static_cast<size_t>(sink)];  // binding the query may add tables
  TRY_ASSIGN(std::vector<size_t> given, inserted_columns(i, t));
  TRY_ASSIGN(Relation query, bind_select(*i.select, *this));
  TRY(add_partition_values(i, t, given, query));
  return write({*i.select, i.table, t, std::move(given), i.on_conflict, i.conflict_at}, std::move(query));
}

Status ScriptBinder::write(const Destination& to, Relation query) {
  const Table& t = to.table;
  if (t.source.topics != TopicChoice::one)
    return sql_error(to.name.at,
                     "`" + t.name + "` has several topics, so it can only be read; write to a table with one");
  const std::vector<size_t>& given = to.given;
  if (const std::string why = write_refusal(t); !why.empty()) return sql_error(to.name.at, why);
  if (query.updating && t.logs_changes() && t.exactly_once)
    return sql_error(to.name.at,
                     "the rows of this query change, and their change events may come again after a failure; set "
                     "'sink.delivery-guarantee' = 'at-least-once', or use 'connector' = 'upsert-kafka'");
  if (query.updating && !t.upsert && !t.logs_changes())
    return sql_error(
        to.select.grouped ? to.select.group_at : to.select.at,
        "the rows of this query change with each record (a GROUP BY without a window, for example), but `" + t.name +
            "` only appends; use a table with 'connector' = 'upsert-kafka' and a PRIMARY KEY, or "
            "FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE)) and GROUP BY "
            "window_start, window_end");
  if (query.columns.size() != given.size())
    return sql_error(to.select.at, "the table takes " + std::to_string(given.size()) + " columns, the SELECT gives " +
                                       std::to_string(query.columns.size()));
  if (written_before_drop_.contains(t.topic))
    return sql_error(to.name.at, "an INSERT before DROP writes to topic `" + t.topic +
                                     "` already; let all INSERTs into a topic name the same table");
  for (const OutputPlan& other : job_.outputs)
    if (other.table.topic == t.topic && other.table.name != t.name)
      return sql_error(to.name.at, "`" + t.name + "` and `" + other.table.name + "` write to one topic, `" + t.topic +
                                       "`; let both INSERTs name the same table");
  if (const Table* source = source_with_topic(query.node, t.topic))
    return sql_error(to.name.at,
                     "the job would read what it writes: `" + t.name + "` and `" + source->name + "` are one topic");
  // Nobody compares what is printed or thrown away with the rows before a restart.
  const bool takes_clock = t.has_connector("print") || t.has_connector("blackhole");
  // Behind the clock, rows have no watermark for CURRENT_WATERMARK.
  if (takes_clock && query.with(Relation::Role::processing_time)) materialize(query, *this);
  OutputPlan out{t, query.updating, -1};
  const SinkConstraints constraints(job_.settings);
  auto declared_type = [this](const Table* table, size_t column) -> const ast::TypeName* {
    const auto found = table ? declarations_.find(table->name) : declarations_.end();
    if (found == declarations_.end() || column >= found->second.columns.size()) return nullptr;
    return &found->second.columns[column]->type;
  };
  const bool enforced = job_.dialect >= Dialect::v0_2;
  CalcNode row;
  std::vector<Type> types;
  for (size_t c = 0; c < t.columns.size(); ++c) {
    if (!t.columns[c].is_written()) continue;
    if (t.columns[c].metadata != Metadata::none)
      return sql_error(to.name.at, "METADATA columns cannot be written; declare `" + t.columns[c].name +
                                       "` as VIRTUAL, and INSERT leaves it out");
    types.push_back(t.columns[c].type);
    // CREATE TABLE … AS declares no NOT NULL, which would change the schema of Avro, but it may have a key.
    TableColumn column = t.columns[c];
    column.not_null = column.not_null || std::ranges::count(t.primary_key, column.name) > 0;
    const ast::TypeName* declared = declared_type(&t, c);
    if (declared && declared->not_null && !enforced && !is_avro(t))
      job_.warnings.push_back(
          "NULL may be written to column `" + column.name + "` of `" + t.name +
          "`, because the release that started this job did not enforce NOT NULL; a new job fails at such a row.");
    auto it = std::find(given.begin(), given.end(), c);
    if (it == given.end()) {
      if (enforced ? column.not_null : is_avro(t) && t.columns[c].not_null)
        return sql_error(to.name.at, "column `" + t.columns[c].name + "` is NOT NULL, so the INSERT has to fill it");
      row.columns.push_back(make_null(t.columns[c].type));
      continue;
    }
    Relation::Column& from = query.columns[static_cast<size_t>(it - given.begin())];
    if (from.role == Relation::Role::processing_time && takes_clock)
      from.expr = window_time(from, query, *this);
    else if (from.role == Relation::Role::processing_time)
      TRY(require_journal(job_.dialect, from.at, "the processing time as a value"));
    TRY_ASSIGN(ExprPtr value, convert_to_column(query.value_of(from), t.columns[c], false, from.at));
    if (declared && enforced) {
      const SourceColumn source = source_column(*this, query.node, *value);
      value = cut_to_length(std::move(value), declared_type(source.table, source.column), *declared);
    }
    TRY(constraints.apply(value, column, declared, query.filter));
    column.not_null = t.columns[c].not_null;
    out.table.columns[c] = std::move(column);
    if (is_avro(t)) {
      TRY_ASSIGN(value, require_values(std::move(value), t.columns[c], from.at));
    }
    row.columns.push_back(std::move(value));
  }
  TRY(check_limits(to.select.at, query.node));
  row.where = query.filter;
  std::erase_if(out.table.columns, [](const TableColumn& c) { return !c.is_written(); });
  SinkNode sink;
  sink.by_primary_key = logs_by_primary_key(out, job_.dialect);
  sink.merges = query.updating && (t.upsert || sink.by_primary_key) && !is_identified(t, given, query);
  TRY(resolve_conflicts(to, query, row, out, sink));
  if (job_.dialect < Dialect::v0_3 && writes_part_files(t))
    return sql_error(to.name.at, "a URL as 'path' needs the newest dialect");
  for (OutputPlan& other : job_.outputs)
    if (other.table.topic == t.topic) return add_to_output(other, to.name.at, query.node, std::move(row), out, sink);
  add_output(std::move(out), query.node, std::move(row), std::move(types), sink);
  return {};
}

Status ScriptBinder::add_to_output(OutputPlan& out, Position at, int from, CalcNode row, const OutputPlan& more,
                                   const SinkNode& its_sink) {
  if (job_.dialect >= Dialect::v0_3 && out.table.outside && more.table.outside &&
      out.table.outside->options != more.table.outside->options)
    return sql_error(at, "two INSERTs into `" + out.table.name +
                             "` cannot have different OPTIONS; declare a second table with LIKE");
  const PlanNode before = node(out.node);
  const int first = before.inputs[0];
  if (lives_by_clock(*this, first) != lives_by_clock(*this, from))
    return sql_error(at, "two INSERTs into `" + out.table.name +
                             "` cannot mix windows over processing time with rows of event time");
  SinkNode sink = *before.as<SinkNode>();
  // Rows of both queries may have one key of the table.
  out.updating = out.updating || more.updating;
  sink.by_primary_key = logs_by_primary_key(out, job_.dialect);
  sink.merges = out.updating && (out.table.upsert || sink.by_primary_key);
  sink.conflicts_fail = sink.conflicts_fail || its_sink.conflicts_fail;
  sink.unordered = !out.updating && (sink.unordered || comes_as_it_arrives(from));
  const int second = add({{from}, std::move(row), before.types});
  const int rows = add({{first, second}, UnionNode{}, before.types});
  out.node = add({{rows}, sink, before.types});
  return {};
}

Status ScriptBinder::resolve_conflicts(const Destination& to, Relation& query, CalcNode& row, OutputPlan& out,
                                       SinkNode& sink) {
  if (to.on_conflict == ast::OnConflict::deduplicate) return {};
  if (!to.table.upsert)
    return sql_error(to.conflict_at, "ON CONFLICT needs a table with 'connector' = 'upsert-kafka' and a PRIMARY KEY");
  if (query.updating && !sink.merges) return {};  // no two rows have one key
  if (to.on_conflict == ast::OnConflict::error) {
    out.updating = sink.merges = sink.conflicts_fail = true;
    return {};
  }
  if (query.updating)
    return sql_error(to.conflict_at,
                     "ON CONFLICT DO NOTHING keeps the first row of a key, but the rows of this query change; DO "
                     "DEDUPLICATE keeps the last one");
  FirstRowsNode first;
  for (size_t c = 0; c < out.table.columns.size(); ++c)
    for (const std::string& key : out.table.key_columns)
      if (out.table.columns[c].name == key) collect_values(row.columns[c], first.partition_by);
  apply_filter(query, *this);
  row.where = nullptr;
  std::vector<Type> types = node(query.node).types;
  query.node = add({{query.node}, std::move(first), std::move(types)});
  return {};
}

bool ScriptBinder::is_avro(const Table& t) {
  return std::holds_alternative<AvroFormat>(t.format) ||
         (t.key_format && std::holds_alternative<AvroFormat>(*t.key_format));
}

void ScriptBinder::add_output(OutputPlan out, int from, CalcNode row, std::vector<Type> types, SinkNode sink) {
  sink.output = static_cast<int>(job_.outputs.size());
  sink.unordered = !out.updating && comes_as_it_arrives(from);
  const int node = add({{from}, std::move(row), types});
  out.node = add({{node}, sink, std::move(types)});
  job_.outputs.push_back(std::move(out));
}

bool ScriptBinder::comes_as_it_arrives(int node) const {
  std::vector<int> open{node};
  for (size_t i = 0; i < open.size(); ++i) {
    const PlanNode& n = this->node(open[i]);
    const auto* first = n.as<FirstRowsNode>();
    if (n.as<TableJoinNode>() || (first && !first->time)) return true;
    if (n.as<WindowAggregateNode>()) continue;
    for (int input : n.inputs)
      if (std::find(open.begin(), open.end(), input) == open.end()) open.push_back(input);
  }
  return false;
}

Status ScriptBinder::set_purpose(ScriptPurpose purpose, Position at) {
  if (job_.outputs.empty() || only_checks_) {
    job_.purpose = purpose;
    purpose_at_ = at;
  } else if (purpose == ScriptPurpose::rows || job_.purpose == ScriptPurpose::rows) {
    return sql_error(at,
                     "a SELECT by itself has to be the only query here; `weir sql` runs several, unless the script has "
                     "CREATE TABLE … AS");
  } else if (purpose != job_.purpose) {
    return sql_error(at, "a script either runs its INSERTs or has them explained");
  }
  return {};
}

Status ScriptBinder::query(const ast::Query& q) {
  TRY(set_purpose(q.explain ? ScriptPurpose::plan : ScriptPurpose::rows, q.explain.value_or(q.select->at)));
  TRY_ASSIGN(Relation r, bind_select(*q.select, *this));
  TRY(check_limits(q.select->at, r.node));
  OutputPlan out{{}, r.updating, -1};
  out.table.name = "result";
  JsonFormat readable;
  readable.plain_decimals = true;  // 100.0 * 1 is not to be shown as 1E+2
  out.table.format = readable;
  out.table.upsert = r.updating;
  CalcNode row{r.filter, {}};
  std::vector<Type> types;
  std::map<int, std::string> keys;  // the names of columns by key number
  for (Relation::Column& c : r.columns) {
    c.expr = r.value_of(c);
    if (c.expr->type.kind == TypeKind::null) c.expr = make_null(kString);
    TableColumn column = result_column(c.name, *c.expr);
    for (size_t n = 0; has_column(out.table, column.name); ++n) column.name = c.name + std::to_string(n);
    if (c.group_key >= 0) keys.emplace(c.group_key, column.name);
    types.push_back(column.type);
    out.table.columns.push_back(std::move(column));
    row.columns.push_back(std::move(c.expr));
  }
  bool identified = false;  // an aggregate over all rows is one row, which needs no key
  for (const std::vector<int>& key : r.keys) {
    if (identified) break;
    identified = std::all_of(key.begin(), key.end(), [&](int number) { return keys.contains(number); });
    for (size_t k = 0; identified && k < key.size(); ++k) out.table.key_columns.push_back(keys.at(key[k]));
  }
  SinkNode sink;
  if (r.updating && !identified) {  // a row is known by all its columns, and by its number among equal ones
    sink.merges = sink.keeps_equal = true;
    for (const TableColumn& c : out.table.columns) out.table.key_columns.push_back(c.name);
  }
  if (r.updating) out.table.key_format = JsonFormat{};
  if (q.select->limit && !r.updating) job_.rows_max = q.select->limit;
  add_output(std::move(out), r.node, std::move(row), std::move(types), sink);
  return {};
}

bool ScriptBinder::has_column(const Table& t, const std::string& name) {
  return std::any_of(t.columns.begin(), t.columns.end(), [&](const TableColumn& c) { return c.name == name; });
}

TableColumn ScriptBinder::result_column(const std::string& name, const Expr& e) {
  TableColumn out;
  out.name = name;
  out.type = e.type;
  for (size_t f = 0; f < e.names.size(); ++f) out.fields.push_back(result_column(e.names[f], *e.args[f + 1]));
  return out;
}

bool ScriptBinder::is_identified(const Table& t, const std::vector<size_t>& given, const Relation& query) {
  std::vector<int> keys;
  for (size_t c = 0; c < given.size(); ++c) {
    const std::string& name = t.columns[given[c]].name;
    if (std::find(t.primary_key.begin(), t.primary_key.end(), name) != t.primary_key.end())
      keys.push_back(query.columns[c].group_key);
  }
  std::sort(keys.begin(), keys.end());
  return keys.size() == t.primary_key.size() && std::any_of(query.keys.begin(), query.keys.end(), [&](auto other) {
           std::sort(other.begin(), other.end());
           return other == keys;
         });
}

Status ScriptBinder::check_limits(Position at, int node) const {
  for (int n : nodes_up_to(*this, node)) {
    const auto* rank = this->node(n).as<WindowRankNode>();
    if (rank && !rank->windowed && rank->limit == INT64_MAX)
      return sql_error(at,
                       "ROW_NUMBER without a window needs a limit in the query around it, such as WHERE row_num <= "
                       "10; or PARTITION BY window_start, window_end");
    if (rank && rank->windowed && rank->newest_first && rank->order_by.empty() && rank->limit != 1)
      return sql_error(at,
                       "of the last rows of a window by processing time, only one can be had: WHERE row_num = 1 in "
                       "the query around it");
  }
  return {};
}

const Table* ScriptBinder::source_with_topic(int node, const std::string& topic) const {
  for (int n : nodes_up_to(*this, node)) {
    const auto* scan = this->node(n).as<ScanNode>();
    if (scan && has_topic(table(scan->input), topic)) return &table(scan->input);
  }
  return nullptr;
}

}  // namespace weir::processor
