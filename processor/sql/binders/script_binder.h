#pragma once
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "processor/plan/touches.h"
#include "processor/sql/binders/query_binder.h"

namespace weir::processor {

/// The tables and views of one script, and the job built from its INSERTs. Internal to this folder: see binder.h.
class ScriptBinder : public Catalog {
 public:
  explicit ScriptBinder(Dialect dialect) { job_.dialect = dialect, job_.released = dialect == Dialect::v0_1; }
  /// For a script that release 0.3.0 has stored: see drop_second_format().
  void let_later_format_count() { later_format_counts_ = true; }
  Result<CompiledJob> run(std::string_view script);
  Result<CompiledJob> run(std::string_view script, const std::vector<ast::Statement>& statements);
  /// Instead of run(): binds one statement after the other, also after an error. They must outlive the binder.
  Status check(const ast::Statement& statement);
  /// After check(): the tables behind a table or view.
  Result<Touches> touches_of(const std::string& name);
  /// The statement that decided the script's purpose.
  Position purpose_at() const { return purpose_at_; }
  /// See compile_any().
  ErrorCode cause() const { return cause_; }
  Result<Relation> relation(const ast::TableName& name) override;
  Relation single_row() override;
  Status add_view(const ast::Name& name, Relation relation) override;
  void forget_views(size_t count) override { views_.erase(views_.end() - static_cast<ptrdiff_t>(count), views_.end()); }
  const Table& table(int index) const override { return tables_[static_cast<size_t>(index)]; }
  bool has_zone() const override { return job_.zone != nullptr; }
  Dialect dialect() const override { return job_.dialect; }
  bool replaces_first_rows() const override { return replaces_first_rows_; }
  bool is_select() const override { return job_.purpose == ScriptPurpose::rows; }
  int add(PlanNode node) override;
  const PlanNode& node(int index) const override { return job_.nodes[static_cast<size_t>(index)]; }

 private:
  Result<CompiledJob> bind_statements(const std::vector<ast::Statement>& statements);
  Status bind_statement(const ast::Statement& statement);
  // --- tables and views (table_binder.cc)
  Result<int> find_table(const ast::Name& name);
  Status apply_options(const ast::Name& name, std::vector<ast::Option> options, Table& table);
  /// Adds a copy of the table with the options of a hint. Lookups by name still find the original.
  Result<int> table_with(int table, const ast::TableName& name);
  /// Adds a table with a scan of its own. Scans that no INSERT needs are dropped in the end.
  int add_table(Table table, Relation relation, std::vector<ast::Option> options);
  /// The rows of a table whose records replace each other. A temporal join reads the records themselves.
  void follow_changes(const Table& table, Relation& relation);
  bool exists(const std::string& name) const;
  Status unused(const ast::Name& name) const;
  /// Tables keep their place, as other statements may have used them, but lose their name until finish().
  Status drop(const ast::Drop& d);
  /// What a table is declared with: by its own statement, and by that of the table that it is LIKE.
  struct Declaration {
    std::vector<const ast::Column*> columns;
    const ast::Name* watermark_column = nullptr;
    const ast::Expr* watermark = nullptr;
    std::vector<ast::Name> primary_key, partitioned_by;
    std::vector<ast::Option> options;
  };
  Result<Declaration> declaration_of(const ast::CreateTable& from);
  Status create_table(const ast::CreateTable& statement);
  Status take_key(const ast::Name& table, const std::vector<ast::Name>& primary_key, Table& t) const;
  /// CREATE TABLE … AS SELECT: a table with the columns of the query, and an INSERT.
  Status create_table_as(const ast::CreateTable& from);
  Status watermark(const Declaration& from, Table& t, Relation& r);
  Status create_view(const ast::CreateView& v);

  // --- INSERT and SELECT (output_binder.cc)
  /// The columns of `t` that an INSERT gives values for, by index, in the order of its SELECT.
  static Result<std::vector<size_t>> inserted_columns(const ast::Insert& i, const Table& t);
  Status insert(const ast::Insert& i);
  /// Where the rows of a query go.
  struct Destination {
    const ast::Select& select;
    const ast::Name& name;
    Table table;
    std::vector<size_t> given;  // columns, see inserted_columns()
    ast::OnConflict on_conflict = ast::OnConflict::deduplicate;
    Position conflict_at{};
  };
  Status write(const Destination& to, Relation query);
  /// Lets an output take the rows of another INSERT into the same table, too.
  Status add_to_output(OutputPlan& out, Position at, int from, CalcNode row, const OutputPlan& more,
                       const SinkNode& its_sink);
  /// Applies ON CONFLICT: what counts if several rows have one key of the table.
  Status resolve_conflicts(const Destination& to, Relation& query, CalcNode& row, OutputPlan& out, SinkNode& sink);
  /// Avro has no form for a null where the schema says NOT NULL.
  static bool is_avro(const Table& t);
  void add_output(OutputPlan out, int from, CalcNode row, std::vector<Type> types, SinkNode sink);
  /// Whether the order of a node's rows depends on how records arrived.
  bool comes_as_it_arrives(int node) const;
  Status set_purpose(ScriptPurpose purpose, Position at);
  /// The rows of a SELECT by itself go to a table that is made for them.
  Status query(const ast::Query& q);
  static bool has_column(const Table& t, const std::string& name);
  static TableColumn result_column(const std::string& name, const Expr& e);
  /// Whether the table's key identifies the rows of an updating query, so that a new row simply replaces the old one.
  static bool is_identified(const Table& t, const std::vector<size_t>& given, const Relation& query);
  /// ROW_NUMBER without a window needs a limit: otherwise a record could change the numbers of all others. A window
  /// takes its rows as they come, or only the last one.
  Status check_limits(Position at, int node) const;
  /// A table with this topic among those that the node's rows come from; null if there is none.
  const Table* source_with_topic(int node, const std::string& topic) const;

  // --- passes over the finished plan
  /// Adds an output for each topic that takes records which the job cannot use.
  Status add_side_outputs();
  /// The job must not read what it cannot use, nor mix it with its rows.
  Status check_side_topic(const char* key, const std::string& topic) const;
  /// Where an option is set to this value.
  Position place_of(std::string_view key, const std::string& value) const;
  static std::string value_of(const std::vector<ast::Option>& options, std::string_view key);
  Status finish();
  /// Lets windows give early rows if nothing but tables with a PRIMARY KEY reads them, as later rows replace these.
  Status plan_early_rows();

  CompiledJob job_;
  std::vector<Table> tables_;
  std::vector<Relation> relations_;                  // parallel to tables_
  std::vector<std::vector<ast::Option>> options_;    // likewise
  std::map<std::string, Declaration> declarations_;  // of CREATE TABLE, by name
  std::map<size_t, std::string> dropped_;            // the names of tables that statements do not find, by index
  std::set<std::string> written_before_drop_;        // topics
  std::vector<std::pair<std::string, Relation>> views_;
  int64_t idle_timeout_ms_ = 0;
  size_t columns_read_ = 0;
  bool replaces_first_rows_ = false;
  bool later_format_counts_ = false;
  bool only_checks_ = false;
  Position purpose_at_;
  ErrorCode cause_ = ErrorCode::none;
};

}  // namespace weir::processor
