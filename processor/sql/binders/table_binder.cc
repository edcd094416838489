#include <algorithm>

#include "processor/formats/json/change_events.h"
#include "processor/sql/binders/datagen_binder.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/binders/script_binder.h"
#include "processor/sql/binders/stamps.h"
#include "processor/sql/binders/type_binder.h"
#include "processor/sql/options/file_table.h"
#include "processor/sql/options/format_options.h"
#include "processor/sql/options/table_options.h"
#include "processor/sql/options/tuning_options.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/table/values.h"
#include "processor/typing/exact_types.h"

namespace weir::processor {
namespace {

void number_row_fields(TableColumn& row, int& next_number) {
  for (TableColumn& field : row.fields) {
    field.number = next_number++;
    number_row_fields(field, next_number);
  }
}

constexpr size_t kStepsMax = 10'000;  // subqueries beside GROUP BY are bound twice, and so are those within them

/// Makes `column` a METADATA column that tells of the change event or the file, and returns its value in the declared
/// type.
Result<ExprPtr> bind_event_metadata(const ast::Name& key, const Table& table, TableColumn& column, int number) {
  static const std::vector<EventMetadata> kOfFiles = {{.key = "path", .type = kString},
                                                      {.key = "name", .type = kString},
                                                      {.key = "size", .type = kBigint},
                                                      {.key = "modification-time", .type = kTimestampLtz3}};
  const bool files = table.has_files();
  std::string keys;
  for (const EventMetadata& m : files ? kOfFiles : event_metadata(table.envelope())) {
    const std::string name = (files ? "file." : "value.") + std::string(m.key);
    keys += (keys.empty() ? "'" : ", '") + name + "'";
    if (key.text != name) continue;
    column.metadata = Metadata::event;
    column.event_key = m.key;
    return exact_cast(make_column(number, m.type), std::exchange(column.type, m.type), false, key.at);
  }
  return sql_error(key.at, (files ? "files have no metadata '" : "these change events have no metadata '") + key.text +
                               "'; there are " + keys);
}

Status check_outside_read(const ast::Name& name, const Table& table, Dialect dialect) {
  const bool files = table.has_files();
  if (dialect < Dialect::v0_3 || !(files || table.has_connector("jdbc")))
    return sql_error(name.at, "`" + name.text + "` lies outside the cluster: a job can write to it, but not read it");
  for (const TableColumn& column : table.columns)
    if (column.metadata != Metadata::none && column.metadata != Metadata::event)
      return sql_error(name.at, (files ? "files have only the METADATA 'file.…'" : "a database has no METADATA") +
                                    ("; remove column `" + column.name + "` to read the table"));
  const std::string why = files ? file_read_refusal(table) : "";
  return why.empty() ? Status() : sql_error(name.at, "`" + name.text + "` cannot be read: " + why);
}

}  // namespace

Result<Relation> ScriptBinder::relation(const ast::TableName& name) {
  if (job_.nodes.size() > kStepsMax)
    return sql_error(name.at, "the script needs more than " + std::to_string(kStepsMax) + " steps");
  if (columns_read_ > kColumnsReadMax && job_.dialect >= Dialect::v0_2)
    return sql_error(name.at, "the queries of the script read more than " + std::to_string(kColumnsReadMax) +
                                  " columns in all; split it into several jobs");
  for (const auto& [n, view] : views_) {
    if (n != name.text) continue;
    columns_read_ += view.columns.size();
    if (!name.hints.empty())
      return sql_error(name.hints[0].key_at, "`" + n + "` is a view; OPTIONS belong behind the table that it reads");
    return view;
  }
  TRY_ASSIGN(int t, find_table(name));
  if (!name.hints.empty()) {
    TRY_ASSIGN(t, table_with(t, name));
  }
  if (table(t).outside) TRY(check_outside_read(name, table(t), job_.dialect));
  columns_read_ += relations_[static_cast<size_t>(t)].columns.size();
  Relation rows = relations_[static_cast<size_t>(t)];
  stamp_rows(rows, *this);
  return rows;
}

Relation ScriptBinder::single_row() {
  for (size_t t = 0; t < tables_.size(); ++t)
    if (tables_[t].topic == kValuesTopic) return relations_[t];
  Table one;
  one.topic = kValuesTopic;
  one.format = JsonFormat{};
  one.source.bounded = BoundedMode::latest;
  TableColumn& column = one.columns.emplace_back();
  column.name = "n", column.type = kInt, column.number = 0;
  Relation row(job_.dialect);
  row.columns.push_back({column.name, column_value(column, 0)});
  const int t = add_table(std::move(one), std::move(row), {});
  dropped_.emplace(t, "VALUES");
  return relations_[static_cast<size_t>(t)];
}

Status ScriptBinder::add_view(const ast::Name& name, Relation relation) {
  TRY(unused(name));
  views_.emplace_back(name.text, std::move(relation));
  return {};
}

int ScriptBinder::add(PlanNode node) {
  job_.nodes.push_back(std::move(node));
  return static_cast<int>(job_.nodes.size()) - 1;
}

Result<int> ScriptBinder::find_table(const ast::Name& name) {
  std::vector<std::string> names;
  for (size_t i = 0; i < tables_.size(); ++i) {
    if (tables_[i].name == name.text) return static_cast<int>(i);
    const bool known = std::find(names.begin(), names.end(), tables_[i].name) != names.end();
    if (!known && !tables_[i].name.empty()) names.push_back(tables_[i].name);
  }
  for (const auto& [n, v] : views_) names.push_back(n);
  std::string hint = name_hint(name.text, names);
  return sql_error(name.at, "unknown table `" + name.text + "`" + (hint.empty() ? "; CREATE TABLE it before" : hint));
}

Status ScriptBinder::apply_options(const ast::Name& name, std::vector<ast::Option> options, Table& table) {
  if (job_.dialect >= Dialect::v0_3 && !later_format_counts_) TRY(drop_second_format(options));
  return apply_table_options(name, options, table, job_.dialect);
}

Result<int> ScriptBinder::table_with(int table, const ast::TableName& name) {
  auto t = static_cast<size_t>(table);
  std::vector<ast::Option> options = effective_options(options_[t], name.hints, job_.dialect);
  Table changed;
  changed.name = tables_[t].name;
  TRY(apply_options(name, options, changed));
  changed.columns = tables_[t].columns;
  changed.time_column = tables_[t].time_column;
  changed.time = tables_[t].time;
  changed.watermark = tables_[t].watermark;
  changed.primary_key = tables_[t].primary_key;
  changed.partition_columns = tables_[t].partition_columns;
  const auto declaration = declarations_.find(changed.name);
  if (!changed.generated != !tables_[t].generated || changed.envelope() != tables_[t].envelope())
    return sql_error(name.at,
                     "OPTIONS cannot switch to or from 'datagen' or a format of change events; declare another table");
  if (job_.dialect >= Dialect::v0_3 && changed.has_files() != tables_[t].has_files())
    return sql_error(name.at, "OPTIONS cannot switch to or from 'filesystem'; declare another table");
  if (changed.generated) TRY(bind_datagen(name, declaration->second.columns, options, changed));
  TRY(take_key(name, {}, changed));
  TRY(check_formats(name, changed, job_.dialect));
  return add_table(std::move(changed), relations_[t], std::move(options));
}

int ScriptBinder::add_table(Table table, Relation relation, std::vector<ast::Option> options) {
  relation.table = static_cast<int>(tables_.size());
  relation.node = add({{}, ScanNode{relation.table}, table.value_types()});
  relation.updating = false;  // it may come from the table with other options
  relation.keys.clear();
  for (Relation::Column& c : relation.columns) c.group_key = -1;
  if (table.gives_changes() && !table.outside) follow_changes(table, relation);
  tables_.push_back(std::move(table));
  relations_.push_back(std::move(relation));
  options_.push_back(std::move(options));
  return static_cast<int>(tables_.size()) - 1;
}

void ScriptBinder::follow_changes(const Table& table, Relation& relation) {
  LatestNode latest;
  for (const std::string& key : table.primary_key) {
    for (size_t c = 0; c < table.columns.size(); ++c) {
      if (table.columns[c].name != key) continue;
      relation.columns[c].group_key = static_cast<int>(latest.key.size());
      latest.key.push_back(static_cast<int>(c));
    }
  }
  relation.updating = true;
  if (!latest.key.empty()) relation.keys = {first_keys(latest.key.size())};
  for (size_t c = 0; c < table.columns.size(); ++c)
    if (table.columns[c].metadata != Metadata::none) latest.metadata.push_back(static_cast<int>(c));
  relation.node = add({{relation.node}, std::move(latest), table.value_types()});
}

bool ScriptBinder::exists(const std::string& name) const {
  return std::any_of(tables_.begin(), tables_.end(), [&](const Table& t) { return t.name == name; }) ||
         std::any_of(views_.begin(), views_.end(), [&](const auto& v) { return v.first == name; });
}

Status ScriptBinder::unused(const ast::Name& name) const {
  if (exists(name.text)) return sql_error(name.at, "`" + name.text + "` exists already in this script");
  return {};
}

Status ScriptBinder::drop(const ast::Drop& d) {
  if (!exists(d.name.text) && !d.if_exists) return find_table(d.name).error();
  std::erase_if(views_, [&](const auto& v) { return v.first == d.name.text; });
  declarations_.erase(d.name.text);
  for (size_t t = 0; t < tables_.size(); ++t)
    if (tables_[t].name == d.name.text) dropped_.emplace(t, std::exchange(tables_[t].name, {}));
  for (const OutputPlan& o : job_.outputs)
    if (o.table.name == d.name.text) written_before_drop_.insert(o.table.topic);
  return {};
}

Result<ScriptBinder::Declaration> ScriptBinder::declaration_of(const ast::CreateTable& from) {
  Declaration out;
  if (from.like) {
    auto base = declarations_.find(from.like->table.text);
    if (base == declarations_.end()) {
      TRY(find_table(from.like->table));
      return sql_error(from.like->table.at, "LIKE takes a table that CREATE TABLE declares with its columns");
    }
    out = base->second;
    auto excludes = [&](const char* part) {
      const auto& parts = from.like->excluded;
      return std::find(parts.begin(), parts.end(), part) != parts.end();
    };
    if (excludes("OPTIONS")) out.options.clear();
    if (excludes("WATERMARKS")) out.watermark_column = nullptr, out.watermark = nullptr;
    if (excludes("CONSTRAINTS")) out.primary_key.clear();
    if (excludes("PARTITIONS")) out.partitioned_by.clear();
    if (excludes("GENERATED")) std::erase_if(out.columns, [](const ast::Column* c) { return c->computed != nullptr; });
    if (excludes("METADATA")) std::erase_if(out.columns, [](const ast::Column* c) { return c->metadata.has_value(); });
  }
  for (const ast::Column& c : from.columns) out.columns.push_back(&c);
  if (from.watermark_column) out.watermark_column = &*from.watermark_column, out.watermark = from.watermark.get();
  if (!from.primary_key.empty()) out.primary_key = from.primary_key;
  if (!from.partitioned_by.empty()) out.partitioned_by = from.partitioned_by;
  out.options = effective_options(std::move(out.options), from.options, job_.dialect);
  return out;
}

Status ScriptBinder::create_table(const ast::CreateTable& statement) {
  if (statement.if_not_exists && exists(statement.name.text)) return {};
  TRY(unused(statement.name));
  if (statement.as) return create_table_as(statement);
  TRY_ASSIGN(const Declaration from, declaration_of(statement));
  const ast::Name& table_name = statement.name;
  Table t;
  t.name = table_name.text;
  TRY(apply_options(table_name, from.options, t));
  Relation r(job_.dialect);
  int next_number = static_cast<int>(from.columns.size()) + (t.generated ? 1 : 0);
  // Physical columns first: computed ones may refer to any of them.
  for (const ast::Column* declared : from.columns) {
    const ast::Column& c = *declared;
    for (const TableColumn& other : t.columns)
      if (other.name == c.name.text) return sql_error(c.name.at, "column `" + c.name.text + "` is there twice");
    TableColumn column;
    column.name = c.name.text;
    if (!c.computed) {
      TRY_ASSIGN(column, bind_column(c.name, c.type, next_number));
      column.is_virtual = c.is_virtual;
      const int number = static_cast<int>(t.columns.size());
      ExprPtr value;
      if (c.metadata && ((t.envelope() != Envelope::none && c.metadata->text.starts_with("value.")) ||
                         (t.has_files() && job_.dialect >= Dialect::v0_3 && c.metadata->text.starts_with("file.")))) {
        TRY_ASSIGN(value, bind_event_metadata(*c.metadata, t, column, number));
      } else {
        if (c.metadata) TRY(bind_metadata(*c.metadata, column));
        value = column_value(column, number);
      }
      r.columns.push_back({column.name, std::move(value)});
    }
    t.columns.push_back(std::move(column));
  }
  if (t.generated) t.columns.push_back(DatagenScope::hidden_column());
  const Relation physical = r;
  auto next_physical = physical.columns.begin();
  DatagenScope generated(physical, t, next_number);
  r.columns.clear();
  for (size_t i = 0; i < from.columns.size(); ++i) {
    TableColumn& column = t.columns[i];
    const ast::Column& declared = *from.columns[i];
    if (declared.computed && is_processing_time(*declared.computed)) {
      column.computed = make_null(kTimestampLtz3);
      column.type = kTimestampLtz3;
      r.columns.push_back({column.name, column.computed, Relation::Role::processing_time});
      continue;
    }
    if (declared.computed) {
      TRY_ASSIGN(column.computed, t.generated ? bind_expr(*declared.computed, generated)
                                              : bind_over(*declared.computed, physical, t.name));
      column.type = column.computed->type;
      if (column.type.kind == TypeKind::null)
        return sql_error(declared.name.at, "column `" + column.name + "` has no type; CAST the NULL");
    }
    r.columns.push_back({column.name, column.computed ? column.computed : next_physical++->expr});
  }
  for (const ast::Name& key : from.primary_key) {
    auto column = std::find_if(t.columns.begin(), t.columns.end(),
                               [&](const TableColumn& c) { return c.name == key.text; });
    if (column == t.columns.end()) return unknown_column_error(key.at, key.text, name_hint(key.text, r.names()));
    column->not_null = true;
  }
  TRY(take_key(table_name, from.primary_key, t));
  TRY(bind_partition_columns(from.partitioned_by, t));
  if (t.generated) TRY(bind_datagen(table_name, from.columns, from.options, t));
  TRY(check_formats(table_name, t, job_.dialect));
  if (from.watermark_column) TRY(watermark(from, t, r));
  add_table(std::move(t), std::move(r), from.options);
  declarations_.emplace(table_name.text, from);
  return {};
}

Status ScriptBinder::take_key(const ast::Name& table, const std::vector<ast::Name>& primary_key, Table& t) const {
  for (const ast::Name& key : primary_key) t.primary_key.push_back(key.text);
  if (t.outside && !(t.has_files() && job_.dialect >= Dialect::v0_3)) {
    const std::string refusal = outside_key_refusal(*t.outside, !t.primary_key.empty());
    if (!refusal.empty()) return sql_error(table.at, refusal);
    t.upsert = !t.primary_key.empty() && !t.has_connector("print");
    if (t.upsert) t.key_format = t.format;
  }
  if (!t.upsert) return {};
  t.key_columns = t.primary_key;
  if (!t.key_columns.empty()) return {};
  return sql_error(table.at, "'connector' = 'upsert-kafka' needs PRIMARY KEY (…) NOT ENFORCED");
}

Status ScriptBinder::create_table_as(const ast::CreateTable& from) {
  if (!from.columns.empty() || from.watermark)
    return sql_error(from.name.at,
                     "CREATE TABLE … AS takes its columns from the query; only a PRIMARY KEY may be added");
  TRY(set_purpose(ScriptPurpose::job, from.name.at));
  TRY_ASSIGN(Relation query, bind_select(*from.as, *this));
  Table t;
  t.name = from.name.text;
  const std::vector<ast::Option> options = effective_options({}, from.options, job_.dialect);
  TRY(apply_options(from.name, options, t));
  Relation r(job_.dialect);
  std::vector<size_t> given;
  for (const Relation::Column& c : query.columns) {
    if (c.expr && c.expr->type.kind == TypeKind::null)
      return sql_error(c.at, "column `" + c.name + "` has no type; CAST the NULL");
    if (has_column(t, c.name)) return sql_error(c.at, "column `" + c.name + "` is there twice");
    given.push_back(t.columns.size());
    t.columns.push_back(result_column(c.name, *c.expr));
    r.columns.push_back({c.name, make_null(c.expr->type)});
  }
  auto next_number = static_cast<int>(t.columns.size());
  for (TableColumn& column : t.columns) number_row_fields(column, next_number);
  for (const ast::Name& key : from.primary_key)
    if (!has_column(t, key.text)) return unknown_column_error(key.at, key.text, name_hint(key.text, r.names()));
  TRY(take_key(from.name, from.primary_key, t));
  TRY(bind_partition_columns(from.partitioned_by, t));
  TRY(check_formats(from.name, t, job_.dialect));
  const int table = add_table(std::move(t), std::move(r), options);
  return write({*from.as, from.name, tables_[static_cast<size_t>(table)], given}, std::move(query));
}

Status ScriptBinder::watermark(const Declaration& from, Table& t, Relation& r) {
  const ast::Name& name = *from.watermark_column;
  for (size_t i = 0; i < r.columns.size(); ++i)
    if (r.columns[i].name == name.text) t.time_column = static_cast<int>(i);
  if (t.time_column < 0) return unknown_column_error(name.at, name.text, name_hint(name.text, r.names()));
  Relation::Column& time = r.columns[static_cast<size_t>(t.time_column)];
  if (time.role == Relation::Role::processing_time)
    return sql_error(name.at, "`" + name.text + "` is the processing time, which needs no WATERMARK");
  if (time.expr->type.is_fine_timestamp())
    return sql_error(name.at, "event time has milliseconds, `" + name.text + "` is " + type_name(time.expr->type) +
                                  "; declare it as " + type_name(time.expr->type.in_millis()));
  if (!time.expr->type.is_timestamp())
    return sql_error(name.at, "the time column must be TIMESTAMP(3) or TIMESTAMP_LTZ(3), `" + name.text + "` is " +
                                  type_name(time.expr->type) + "; add a column such as et AS TO_TIMESTAMP_LTZ(" +
                                  name.text + ", 3)");
  time.role = Relation::Role::time;
  t.time = time.expr;
  TRY_ASSIGN(t.watermark, bind_over(*from.watermark, r, t.name));
  if (!t.watermark->type.is_timestamp())
    return sql_error(from.watermark->at, "the watermark must be a time, such as " + name.text +
                                             " - INTERVAL '5' SECOND; found " + type_name(t.watermark->type));
  return {};
}

Status ScriptBinder::create_view(const ast::CreateView& v) {
  if (v.if_not_exists && exists(v.name.text)) return {};
  TRY(unused(v.name));
  TRY_ASSIGN(Relation r, bind_select(*v.select, *this));
  TRY(name_columns(v.columns, v.name.text, r));
  return add_view(v.name, std::move(r));
}

}  // namespace weir::processor
