#pragma once
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/util/result.h"
#include "processor/plan/plan.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// A table, a view or a query: expressions over the columns of one plan node, and a filter on its rows. So views and
/// subqueries cost nothing until an operator needs their rows.
struct Relation {
  /// What a column means to a window function or a join, under whatever name. A column with the processing time is NULL
  /// until something needs its value: see value_of().
  enum class Role : uint8_t { plain, time, window_start, window_end, processing_time };
  struct Column {
    std::string name;
    ExprPtr expr;
    Role role = Role::plain;
    Position at{};        // where the query that gives it names it
    std::string table{};  // the name or alias before the dot
    int group_key = -1;   // of an updating relation: the number by which `keys` names the column
    bool hidden = false;  // not part of *, and not found without its table: another column of USING, or of a subquery
  };
  explicit Relation(Dialect of_script) : dialect(of_script) {}

  Dialect dialect;  // in which expressions over the columns are bound
  int node = -1;
  int table = -1;  // in the catalog, if the rows are those of a table
  std::vector<Column> columns;
  ExprPtr filter;
  bool windowed = false;  // the rows are results of closed windows
  bool updating = false;  // rows are taken back and replaced
  // Of an updating relation: each of these sets of columns identifies a row.
  std::vector<std::vector<int>> keys;

  std::vector<std::string> names() const;
  /// The expression of a column, or the clock if it is a processing time that has no value yet.
  ExprPtr value_of(const Column& column) const;
  /// The number by which `keys` names the column with this value; -1 if there is none.
  int key_number(const Expr& value) const;
  /// A number that no column has yet.
  int next_key_number() const;
  /// The first column with the role; null if there is none.
  const Column* with(Role role) const;
};

/// The relations of a script by name, for FROM, and the plan that is being built.
class Catalog {
 public:
  virtual ~Catalog() = default;
  virtual Result<Relation> relation(const ast::TableName& name) = 0;
  /// The input that has a single row, for the rows of VALUES.
  virtual Relation single_row() = 0;
  /// Names a query. Errors: the name is taken.
  virtual Status add_view(const ast::Name& name, Relation relation) = 0;
  /// Removes the last `count` views.
  virtual void forget_views(size_t count) = 0;
  virtual const Table& table(int index) const = 0;
  /// Adds a node and returns its index.
  virtual int add(PlanNode node) = 0;
  virtual const PlanNode& node(int index) const = 0;
  /// Whether the script has set a time zone other than UTC.
  virtual bool has_zone() const = 0;
  virtual Dialect dialect() const = 0;
  /// Whether the first row by event time comes at once, and an earlier one replaces it, as with Flink's mini-batches.
  virtual bool replaces_first_rows() const = 0;
  /// Whether the query is a SELECT by itself. Whoever runs that decides whether its tables end.
  virtual bool is_select() const = 0;

 private:
  friend bool lives_by_clock(const Catalog& catalog, int node);
  mutable std::vector<bool> by_clock_;  // of the first nodes
};

/// Resolves the columns of a relation, and calls with OVER and subqueries that are columns already, but no aggregates.
class RelationScope : public Scope {
 public:
  /// A scope that only tries names does not spend time on suggestions for unknown ones.
  enum class Use : uint8_t { bind, try_names };
  explicit RelationScope(const Relation& r, Use use = Use::bind) : relation_(r), use_(use) {}
  Result<ExprPtr> resolve(const ast::Expr& e) override;
  Dialect dialect() const override { return relation_.dialect; }
  /// The column that a name stands for. Errors: unknown or ambiguous.
  Result<const Relation::Column*> find(const ast::Expr& e) const;
  /// Whether a name stands for one column or more.
  bool has(const ast::Expr& e) const { return !named(e).empty(); }
  const Relation& relation() const { return relation_; }
  /// Lets a call with OVER or a subquery be the column with this index.
  void add_column(const ast::Expr& e, size_t column) { added_[&e] = column; }

 private:
  std::vector<const Relation::Column*> named(const ast::Expr& e) const;

  const Relation& relation_;  // may get more columns; those that it has keep their names
  Use use_;
  std::map<const ast::Expr*, size_t> added_;  // only looked up
  // The first `indexed_` columns as ".name" and "table.name", once the scope has been asked often enough.
  mutable std::unordered_map<std::string, std::vector<size_t>> by_name_;
  mutable size_t indexed_ = 0;
  mutable size_t lookups_ = 0;
};

/// The names of a subquery, then those of the query around it.
class SubqueryScope : public Scope {
 public:
  SubqueryScope(const Relation& inner, const Relation& outer) : inner_(inner), outer_(outer) {}
  Result<ExprPtr> resolve(const ast::Expr& e) override;
  Dialect dialect() const override { return inner_.dialect(); }

 private:
  RelationScope inner_, outer_;
};

/// Whether a window function adds a column of this name.
bool is_window_column(const std::string& name);
/// Adds the parts of a AND b AND c.
void conjuncts(const ast::Expr& e, std::vector<const ast::Expr*>& out);
/// The node and all nodes that its rows come from.
std::vector<int> nodes_up_to(const Catalog& catalog, int node);
/// Whether the rows of a node come by the job's clock, not by event time.
bool lives_by_clock(const Catalog& catalog, int node);
/// The numbers [0, n).
std::vector<int> first_keys(size_t n);

/// The values that an expression consists of: itself, or those of a ROW, first whether there is one.
void collect_values(const ExprPtr& e, std::vector<ExprPtr>& out);
/// The same expression over columns that hold its values, from `first` on, which moves behind them.
ExprPtr over_columns(const ExprPtr& e, int& first);

/// `a AND b`; either may be null.
ExprPtr both(ExprPtr a, ExprPtr b);
/// An expression of type BOOLEAN; `what` names the clause.
Result<ExprPtr> bind_condition(const ast::Expr& e, Scope& scope, const char* what);
/// Lets a node give exactly the relation's rows, and the values of its columns in their order.
void materialize(Relation& r, Catalog& catalog);
/// The same only for the filter, which leaves the expressions to the next node.
void apply_filter(Relation& r, Catalog& catalog);

}  // namespace weir::processor
