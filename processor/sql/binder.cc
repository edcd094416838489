#include "processor/sql/binder.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "processor/plan/merge_steps.h"
#include "processor/plan/prune.h"
#include "processor/plan/values.h"
#include "processor/sql/expr_binder.h"
#include "processor/sql/not_null.h"
#include "processor/sql/parser.h"
#include "processor/sql/query_binder.h"
#include "processor/sql/settings.h"
#include "processor/sql/table_options.h"
#include "processor/sql/type_binder.h"

namespace weir::processor {

namespace {

constexpr size_t kStepsMax = 10'000;  // subqueries beside GROUP BY are bound twice, and so are those within them

/// Whether an input or output is on this topic.
auto on_topic(const std::string& topic) {
  return [&topic](const auto& end) { return end.table.topic == topic; };
}

/// The tables and views of one script, and the job built from its INSERTs.
class ScriptBinder : public Catalog {
 public:
  Result<CompiledJob> run(std::string_view script) {
    TRY_ASSIGN(auto statements, parse_script(script));
    job_.sql = script;
    for (const ast::Statement& s : statements) {
      if (auto* t = std::get_if<ast::CreateTable>(&s))
        TRY(create_table(*t));
      else if (auto* v = std::get_if<ast::CreateView>(&s))
        TRY(create_view(*v));
      else if (auto* d = std::get_if<ast::Drop>(&s))
        TRY(drop(*d));
      else if (auto* i = std::get_if<ast::Insert>(&s))
        TRY(insert(*i));
      else if (auto* q = std::get_if<ast::Query>(&s))
        TRY(query(*q));
      else if (auto* o = std::get_if<ast::SetOption>(&s))
        TRY(apply_setting(o->option, job_, idle_timeout_ms_));
    }
    if (job_.outputs.empty()) return sql_error({}, "the script has no INSERT INTO … SELECT, so it has no job to run");
    TRY(finish());
    TRY(plan_early_rows());
    return std::move(job_);
  }

  /// The statement that decided the script's purpose.
  Position purpose_at() const { return purpose_at_; }

  Result<Relation> relation(const ast::TableName& name) override {
    if (job_.nodes.size() > kStepsMax)
      return sql_error(name.at, "the script needs more than " + std::to_string(kStepsMax) + " steps");
    for (const auto& [n, view] : views_) {
      if (n != name.text) continue;
      if (!name.hints.empty())
        return sql_error(name.hints[0].key_at, "`" + n + "` is a view; OPTIONS belong behind the table that it reads");
      return view;
    }
    TRY_ASSIGN(int t, find_table(name));
    if (tables_[static_cast<size_t>(t)].outside)
      return sql_error(name.at, "`" + name.text + "` lies outside the cluster: a job can write to it, but not read it");
    if (!name.hints.empty()) {
      TRY_ASSIGN(t, table_with(t, name));
    }
    return relations_[static_cast<size_t>(t)];
  }
  Relation single_row() override {
    for (size_t t = 0; t < tables_.size(); ++t)
      if (tables_[t].topic == kValuesTopic) return relations_[t];
    Table one;
    one.topic = kValuesTopic;
    one.format = JsonFormat{};
    one.source.bounded = BoundedMode::latest;
    TableColumn& column = one.columns.emplace_back();
    column.name = "n", column.type = kInt, column.number = 0;
    Relation row;
    row.columns.push_back({column.name, column_value(column, 0)});
    const int t = add_table(std::move(one), std::move(row), {});
    dropped_.emplace(t, "VALUES");
    return relations_[static_cast<size_t>(t)];
  }
  Status add_view(const ast::Name& name, Relation relation) override {
    TRY(unused(name));
    views_.emplace_back(name.text, std::move(relation));
    return {};
  }
  void forget_views(size_t count) override { views_.resize(views_.size() - count); }
  const Table& table(int index) const override { return tables_[static_cast<size_t>(index)]; }
  int add(PlanNode node) override {
    job_.nodes.push_back(std::move(node));
    return static_cast<int>(job_.nodes.size()) - 1;
  }
  const PlanNode& node(int index) const override { return job_.nodes[static_cast<size_t>(index)]; }

 private:
  Result<int> find_table(const ast::Name& name) {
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

  /// Adds a copy of the table with the options of a hint. Lookups by name still find the original.
  Result<int> table_with(int table, const ast::TableName& name) {
    auto t = static_cast<size_t>(table);
    std::vector<ast::Option> options = override_options(options_[t], name.hints);
    Table changed;
    changed.name = tables_[t].name;
    TRY(apply_table_options(name, options, changed));
    changed.columns = tables_[t].columns;
    changed.time_column = tables_[t].time_column;
    changed.time = tables_[t].time;
    changed.watermark = tables_[t].watermark;
    TRY(check_formats(name, changed));
    return add_table(std::move(changed), relations_[t], std::move(options));
  }

  /// Adds a table with a scan of its own. Scans that no INSERT needs are dropped in the end.
  int add_table(Table table, Relation relation, std::vector<ast::Option> options) {
    relation.table = static_cast<int>(tables_.size());
    relation.node = add({{}, ScanNode{relation.table}, table.value_types()});
    if (table.upsert) follow_changes(table, relation);
    tables_.push_back(std::move(table));
    relations_.push_back(std::move(relation));
    options_.push_back(std::move(options));
    return static_cast<int>(tables_.size()) - 1;
  }

  /// The rows of a table whose records replace each other. A temporal join reads the records themselves.
  void follow_changes(const Table& table, Relation& relation) {
    LatestNode latest;
    for (const std::string& key : table.key_columns) {
      for (size_t c = 0; c < table.columns.size(); ++c) {
        if (table.columns[c].name != key) continue;
        relation.columns[c].group_key = static_cast<int>(latest.key.size());
        latest.key.push_back(static_cast<int>(c));
      }
    }
    relation.updating = true;
    relation.keys = {first_keys(latest.key.size())};
    relation.node = add({{relation.node}, std::move(latest), table.value_types()});
  }

  bool exists(const std::string& name) const {
    return std::any_of(tables_.begin(), tables_.end(), [&](const Table& t) { return t.name == name; }) ||
           std::any_of(views_.begin(), views_.end(), [&](const auto& v) { return v.first == name; });
  }
  Status unused(const ast::Name& name) const {
    if (exists(name.text)) return sql_error(name.at, "`" + name.text + "` exists already in this script");
    return {};
  }

  /// Tables keep their place, as other statements may have used them, but lose their name until finish().
  Status drop(const ast::Drop& d) {
    if (!exists(d.name.text) && !d.if_exists) return find_table(d.name).error();
    std::erase_if(views_, [&](const auto& v) { return v.first == d.name.text; });
    declarations_.erase(d.name.text);
    for (size_t t = 0; t < tables_.size(); ++t)
      if (tables_[t].name == d.name.text) dropped_.emplace(t, std::exchange(tables_[t].name, {}));
    for (const OutputPlan& o : job_.outputs)
      if (o.table.name == d.name.text) written_before_drop_.insert(o.table.topic);
    return {};
  }

  /// What a table is declared with: by its own statement, and by that of the table that it is LIKE.
  struct Declaration {
    std::vector<const ast::Column*> columns;
    const ast::Name* watermark_column = nullptr;
    const ast::Expr* watermark = nullptr;
    std::vector<ast::Name> primary_key;
    std::vector<ast::Option> options;
  };

  Result<Declaration> declaration_of(const ast::CreateTable& from) {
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
      if (excludes("GENERATED"))
        std::erase_if(out.columns, [](const ast::Column* c) { return c->computed != nullptr; });
      if (excludes("METADATA"))
        std::erase_if(out.columns, [](const ast::Column* c) { return c->metadata.has_value(); });
    }
    for (const ast::Column& c : from.columns) out.columns.push_back(&c);
    if (from.watermark_column) out.watermark_column = &*from.watermark_column, out.watermark = from.watermark.get();
    if (!from.primary_key.empty()) out.primary_key = from.primary_key;
    out.options = override_options(std::move(out.options), from.options);
    return out;
  }

  Status create_table(const ast::CreateTable& statement) {
    if (statement.if_not_exists && exists(statement.name.text)) return {};
    TRY(unused(statement.name));
    if (statement.as) return create_table_as(statement);
    TRY_ASSIGN(const Declaration from, declaration_of(statement));
    const ast::Name& table_name = statement.name;
    Table t;
    t.name = table_name.text;
    TRY(apply_table_options(table_name, from.options, t));
    Relation r;
    int next_number = static_cast<int>(from.columns.size());
    // Physical columns first: computed ones may refer to any of them.
    for (const ast::Column* declared : from.columns) {
      const ast::Column& c = *declared;
      for (const TableColumn& other : t.columns)
        if (other.name == c.name.text) return sql_error(c.name.at, "column `" + c.name.text + "` is there twice");
      TableColumn column;
      column.name = c.name.text;
      if (!c.computed) {
        TRY_ASSIGN(column, bind_column(c.name, c.type, next_number));
        if (c.metadata) TRY(bind_metadata(*c.metadata, column));
        column.is_virtual = c.is_virtual;
        r.columns.push_back({column.name, column_value(column, static_cast<int>(t.columns.size()))});
      }
      t.columns.push_back(std::move(column));
    }
    Relation physical = r;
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
        TRY_ASSIGN(column.computed, bind_over(*declared.computed, physical, t.name));
        column.type = column.computed->type;
        if (column.type.kind == TypeKind::null)
          return sql_error(declared.name.at, "column `" + column.name + "` has no type; CAST the NULL");
      }
      r.columns.push_back({column.name, column.computed ? column.computed : column_value(column, static_cast<int>(i))});
    }
    for (const ast::Name& key : from.primary_key) {
      auto column = std::find_if(t.columns.begin(), t.columns.end(),
                                 [&](const TableColumn& c) { return c.name == key.text; });
      if (column == t.columns.end())
        return sql_error(key.at, "unknown column `" + key.text + "`" + name_hint(key.text, r.names()));
      column->not_null = true;
    }
    TRY(take_key(table_name, from.primary_key, t));
    TRY(check_formats(table_name, t));
    if (from.watermark_column) TRY(watermark(from, t, r));
    add_table(std::move(t), std::move(r), from.options);
    declarations_.emplace(table_name.text, from);
    return {};
  }

  static Status take_key(const ast::Name& table, const std::vector<ast::Name>& primary_key, Table& t) {
    if (t.outside) {
      const std::string refusal = outside_key_refusal(*t.outside, !primary_key.empty());
      if (!refusal.empty()) return sql_error(table.at, refusal);
      t.upsert = !primary_key.empty();
      if (t.upsert) t.key_format = t.format;
    }
    if (!t.upsert) return {};
    for (const ast::Name& key : primary_key) t.key_columns.push_back(key.text);
    if (!t.key_columns.empty()) return {};
    return sql_error(table.at, "'connector' = 'upsert-kafka' needs PRIMARY KEY (…) NOT ENFORCED");
  }

  /// CREATE TABLE … AS SELECT: a table with the columns of the query, and an INSERT.
  Status create_table_as(const ast::CreateTable& from) {
    if (!from.columns.empty() || from.watermark)
      return sql_error(from.name.at,
                       "CREATE TABLE … AS takes its columns from the query; only a PRIMARY KEY may be added");
    TRY(set_purpose(ScriptPurpose::job, from.name.at));
    TRY_ASSIGN(Relation query, bind_select(*from.as, *this));
    Table t;
    t.name = from.name.text;
    TRY(apply_table_options(from.name, from.options, t));
    Relation r;
    std::vector<size_t> given;
    for (const Relation::Column& c : query.columns) {
      if (c.expr && c.expr->type.kind == TypeKind::null)
        return sql_error(c.at, "column `" + c.name + "` has no type; CAST the NULL");
      if (has_column(t, c.name)) return sql_error(c.at, "column `" + c.name + "` is there twice");
      given.push_back(t.columns.size());
      t.columns.push_back(result_column(c.name, *c.expr));
      r.columns.push_back({c.name, make_null(c.expr->type)});
    }
    for (const ast::Name& key : from.primary_key)
      if (!has_column(t, key.text))
        return sql_error(key.at, "unknown column `" + key.text + "`" + name_hint(key.text, r.names()));
    TRY(take_key(from.name, from.primary_key, t));
    TRY(check_formats(from.name, t));
    const int table = add_table(std::move(t), std::move(r), from.options);
    return write({*from.as, from.name, tables_[static_cast<size_t>(table)], given}, std::move(query));
  }

  Status watermark(const Declaration& from, Table& t, Relation& r) {
    const ast::Name& name = *from.watermark_column;
    for (size_t i = 0; i < r.columns.size(); ++i)
      if (r.columns[i].name == name.text) t.time_column = static_cast<int>(i);
    if (t.time_column < 0)
      return sql_error(name.at, "unknown column `" + name.text + "`" + name_hint(name.text, r.names()));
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

  Status create_view(const ast::CreateView& v) {
    if (v.if_not_exists && exists(v.name.text)) return {};
    TRY(unused(v.name));
    TRY_ASSIGN(Relation r, bind_select(*v.select, *this));
    TRY(name_columns(v.columns, v.name.text, r));
    return add_view(v.name, std::move(r));
  }

  /// The columns of `t` that an INSERT gives values for, by index, in the order of its SELECT.
  static Result<std::vector<size_t>> inserted_columns(const ast::Insert& i, const Table& t) {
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
        return sql_error(n.at, "unknown column `" + n.text + "` of `" + t.name + "`" + name_hint(n.text, names));
      if (std::find(out.begin(), out.end(), c) != out.end())
        return sql_error(n.at, "column `" + n.text + "` is there twice");
      out.push_back(c);
    }
    return out;
  }

  Status insert(const ast::Insert& i) {
    TRY(set_purpose(i.explain ? ScriptPurpose::plan : ScriptPurpose::job, i.explain.value_or(i.table.at)));
    TRY_ASSIGN(int sink, find_table(i.table));
    if (!i.table.hints.empty()) {
      TRY_ASSIGN(sink, table_with(sink, i.table));
    }
    const Table t = tables_[static_cast<size_t>(sink)];  // binding the query may add tables
    TRY_ASSIGN(std::vector<size_t> given, inserted_columns(i, t));
    TRY_ASSIGN(Relation query, bind_select(*i.select, *this));
    return write({*i.select, i.table, t, std::move(given), i.on_conflict, i.conflict_at}, std::move(query));
  }

  /// Where the rows of a query go.
  struct Destination {
    const ast::Select& select;
    const ast::Name& name;
    Table table;
    std::vector<size_t> given;  // columns, see inserted_columns()
    ast::OnConflict on_conflict = ast::OnConflict::deduplicate;
    Position conflict_at{};
  };

  Status write(const Destination& to, Relation query) {
    const Table& t = to.table;
    const std::vector<size_t>& given = to.given;
    if (query.updating && !t.upsert)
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
    CalcNode row{query.filter, {}};
    std::vector<Type> types;
    for (size_t c = 0; c < t.columns.size(); ++c) {
      if (!t.columns[c].is_written()) continue;
      if (t.columns[c].metadata != Metadata::none)
        return sql_error(to.name.at, "METADATA columns cannot be written; declare `" + t.columns[c].name +
                                         "` as VIRTUAL, and INSERT leaves it out");
      types.push_back(t.columns[c].type);
      auto it = std::find(given.begin(), given.end(), c);
      if (it == given.end()) {
        if (is_avro(t) && t.columns[c].not_null)
          return sql_error(to.name.at, "column `" + t.columns[c].name + "` is NOT NULL, so the INSERT has to fill it");
        row.columns.push_back(make_null(t.columns[c].type));
        continue;
      }
      Relation::Column& from = query.columns[static_cast<size_t>(it - given.begin())];
      if (from.role == Relation::Role::processing_time)
        return sql_error(from.at, "the processing time `" + from.name +
                                      "` cannot be written: it would differ after a restart; a window over it has "
                                      "window_start and window_end");
      TRY_ASSIGN(ExprPtr value, convert_to_column(std::move(from.expr), t.columns[c], false, from.at));
      if (is_avro(t)) {
        TRY_ASSIGN(value, require_values(std::move(value), t.columns[c], from.at));
      }
      row.columns.push_back(std::move(value));
    }
    TRY(check_limits(to.select.at, query.node));
    OutputPlan out{t, query.updating, -1};
    std::erase_if(out.table.columns, [](const TableColumn& c) { return !c.is_written(); });
    SinkNode sink;
    sink.merges = query.updating && !is_identified(t, given, query);
    TRY(resolve_conflicts(to, query, row, out, sink));
    for (OutputPlan& other : job_.outputs)
      if (other.table.topic == t.topic) return add_to_output(other, to.name.at, query.node, std::move(row), out, sink);
    add_output(std::move(out), query.node, std::move(row), std::move(types), sink);
    return {};
  }

  /// Lets an output take the rows of another INSERT into the same table, too.
  Status add_to_output(OutputPlan& out, Position at, int from, CalcNode row, const OutputPlan& more,
                       const SinkNode& its_sink) {
    const PlanNode before = node(out.node);
    const int first = before.inputs[0];
    if (lives_by_clock(*this, first) != lives_by_clock(*this, from))
      return sql_error(at, "two INSERTs into `" + out.table.name +
                               "` cannot mix windows over processing time with rows of event time");
    SinkNode sink = *before.as<SinkNode>();
    // Rows of both queries may have one key of the table.
    out.updating = out.updating || more.updating;
    sink.merges = out.updating;
    sink.conflicts_fail = sink.conflicts_fail || its_sink.conflicts_fail;
    sink.unordered = !out.updating && (sink.unordered || comes_as_it_arrives(from));
    const int second = add({{from}, std::move(row), before.types});
    const int rows = add({{first, second}, UnionNode{}, before.types});
    out.node = add({{rows}, sink, before.types});
    return {};
  }

  /// Applies ON CONFLICT: what counts if several rows have one key of the table.
  Status resolve_conflicts(const Destination& to, Relation& query, CalcNode& row, OutputPlan& out, SinkNode& sink) {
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

  /// Avro has no form for a null where the schema says NOT NULL.
  static bool is_avro(const Table& t) {
    return std::holds_alternative<AvroFormat>(t.format) ||
           (t.key_format && std::holds_alternative<AvroFormat>(*t.key_format));
  }

  void add_output(OutputPlan out, int from, CalcNode row, std::vector<Type> types, SinkNode sink) {
    sink.output = static_cast<int>(job_.outputs.size());
    sink.unordered = !out.updating && comes_as_it_arrives(from);
    const int node = add({{from}, std::move(row), types});
    out.node = add({{node}, sink, std::move(types)});
    job_.outputs.push_back(std::move(out));
  }

  /// Whether the order of a node's rows depends on how records arrived.
  bool comes_as_it_arrives(int node) const {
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

  Status set_purpose(ScriptPurpose purpose, Position at) {
    if (job_.outputs.empty()) {
      job_.purpose = purpose;
      purpose_at_ = at;
    } else if (purpose == ScriptPurpose::rows || job_.purpose == ScriptPurpose::rows) {
      return sql_error(at, "a SELECT by itself has to be the script's only query");
    } else if (purpose != job_.purpose) {
      return sql_error(at, "a script either runs its INSERTs or has them explained");
    }
    return {};
  }

  /// The rows of a SELECT by itself go to a table that is made for them.
  Status query(const ast::Query& q) {
    TRY(set_purpose(q.explain ? ScriptPurpose::plan : ScriptPurpose::rows, q.explain.value_or(q.select->at)));
    TRY_ASSIGN(Relation r, bind_select(*q.select, *this));
    TRY(check_limits(q.select->at, r.node));
    OutputPlan out{{}, r.updating, -1};
    out.table.name = "result";
    out.table.upsert = r.updating;
    CalcNode row{r.filter, {}};
    std::vector<Type> types;
    std::map<int, std::string> keys;  // the names of columns by key number
    for (Relation::Column& c : r.columns) {
      if (c.role == Relation::Role::processing_time) continue;  // it has no value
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

  static bool has_column(const Table& t, const std::string& name) {
    return std::any_of(t.columns.begin(), t.columns.end(), [&](const TableColumn& c) { return c.name == name; });
  }
  static TableColumn result_column(const std::string& name, const Expr& e) {
    TableColumn out;
    out.name = name;
    out.type = e.type;
    for (size_t f = 0; f < e.names.size(); ++f) out.fields.push_back(result_column(e.names[f], *e.args[f + 1]));
    return out;
  }

  /// Whether the table's key identifies the rows of an updating query, so that a new row simply replaces the old one.
  static bool is_identified(const Table& t, const std::vector<size_t>& given, const Relation& query) {
    std::vector<int> keys;
    for (size_t c = 0; c < given.size(); ++c) {
      const std::string& name = t.columns[given[c]].name;
      if (std::find(t.key_columns.begin(), t.key_columns.end(), name) != t.key_columns.end())
        keys.push_back(query.columns[c].group_key);
    }
    std::sort(keys.begin(), keys.end());
    return keys.size() == t.key_columns.size() && std::any_of(query.keys.begin(), query.keys.end(), [&](auto other) {
             std::sort(other.begin(), other.end());
             return other == keys;
           });
  }

  /// ROW_NUMBER without a window needs a limit: otherwise a record could change the numbers of all others. A window
  /// takes its rows as they come, or only the last one.
  Status check_limits(Position at, int node) const {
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

  /// A table with this topic among those that the node's rows come from; null if there is none.
  const Table* source_with_topic(int node, const std::string& topic) const {
    for (int n : nodes_up_to(*this, node)) {
      const auto* scan = this->node(n).as<ScanNode>();
      if (scan && table(scan->input).topic == topic) return &table(scan->input);
    }
    return nullptr;
  }

  /// Adds an output for each topic that takes records which the job cannot use.
  Status add_side_outputs() {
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

  /// The job must not read what it cannot use, nor mix it with its rows.
  Status check_side_topic(const char* key, const std::string& topic) const {
    if (std::any_of(job_.inputs.begin(), job_.inputs.end(), on_topic(topic)))
      return sql_error(place_of(key, topic), "the job would read what it writes: it has a table on this topic");
    for (const OutputPlan& o : job_.outputs)
      if (o.is_insert() && o.table.topic == topic)
        return sql_error(place_of(key, topic), "an INSERT writes to topic `" + topic + "`; choose another one here");
    return {};
  }

  /// Where an option is set to this value.
  Position place_of(std::string_view key, const std::string& value) const {
    for (const auto& options : options_)
      for (const ast::Option& o : options)
        if (o.key == key && o.value == value) return o.value_at;
    return {};
  }

  static std::string value_of(const std::vector<ast::Option>& options, std::string_view key) {
    auto it = std::find_if(options.begin(), options.end(), [&](const ast::Option& o) { return o.key == key; });
    return it == options.end() ? "" : it->value;
  }

  Status finish() {
    for (const auto& [t, name] : dropped_) tables_[t].name = name;
    for (size_t t = 0; t < tables_.size(); ++t)
      job_.inputs.push_back(
          {tables_[t], {}, value_of(options_[t], kUnreadableTopic), value_of(options_[t], kLateTopic)});
    merge_equal_steps(job_);
    prune(job_);
    for (InputPlan& input : job_.inputs)
      if (input.table.source.idle_timeout_ms == 0) input.table.source.idle_timeout_ms = idle_timeout_ms_;
    if (!job_.settings.count("pipeline.name"))
      for (const OutputPlan& o : job_.outputs) job_.name += (job_.name.empty() ? "" : "+") + o.table.name;
    return job_.purpose == ScriptPurpose::rows ? Status{} : add_side_outputs();
  }

  /// Lets windows give early rows if nothing but tables with a PRIMARY KEY reads them, as later rows replace these.
  Status plan_early_rows() {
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
                                 : calc && !calc->where && suits[n];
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

  CompiledJob job_;
  std::vector<Table> tables_;
  std::vector<Relation> relations_;                  // parallel to tables_
  std::vector<std::vector<ast::Option>> options_;    // likewise
  std::map<std::string, Declaration> declarations_;  // of CREATE TABLE, by name
  std::map<size_t, std::string> dropped_;            // the names of tables that statements do not find, by index
  std::set<std::string> written_before_drop_;        // topics
  std::vector<std::pair<std::string, Relation>> views_;
  int64_t idle_timeout_ms_ = 0;
  Position purpose_at_;
};

}  // namespace

Result<CompiledJob> compile_any(std::string_view script) { return ScriptBinder().run(script); }

Result<CompiledJob> compile(std::string_view script) {
  ScriptBinder binder;
  TRY_ASSIGN(CompiledJob job, binder.run(script));
  if (job.purpose == ScriptPurpose::plan) return sql_error(binder.purpose_at(), "EXPLAIN has no job to run");
  if (job.purpose == ScriptPurpose::rows)
    return sql_error(binder.purpose_at(),
                     "a SELECT by itself has no place for its rows; write INSERT INTO table SELECT …");
  return job;
}

}  // namespace weir::processor
