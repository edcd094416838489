#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/expr/limits.h"
#include "processor/expr/type.h"

namespace weir::processor {

enum class Op : uint8_t {
  column,
  literal,
  row,
  item,
  add,
  sub,
  mul,
  div,
  mod,
  negate,
  eq,
  ne,
  lt,
  le,
  gt,
  ge,
  and_,
  or_,
  not_,
  is_null,
  is_not_null,
  is_true,
  is_false,
  in,
  case_,
  coalesce,
  null_if,
  cast,
  try_cast,
  greatest,
  least,
  call,  // of `function`
};

struct Function;     // functions/function.h
struct TableColumn;  // plan/table.h
struct Expr;
using ExprPtr = std::shared_ptr<const Expr>;

/// A bound, typed expression over the columns of one relation. Immutable and shared: views and computed columns are
/// substituted by reference. Arguments of case_: when, then, when, then …, else (always present); of row: a value that
/// is null if the row is, then its fields; of item: an ARRAY or MAP, and the position or key.
struct Expr {
  Op op = Op::literal;
  Type type;
  int column = -1;                     // of Op::column
  const Function* function = nullptr;  // of Op::call
  // of Op::literal
  bool null = false;
  int64_t integer = 0;
  double real = 0;
  std::string text;
  std::vector<ExprPtr> args;
  std::vector<std::string> names;              // of the fields of Op::row
  std::shared_ptr<const TableColumn> element;  // of a collection of ROWs or collections: what they are
  int height = 1;                              // of the tree, itself included
  int64_t parts = 1;                           // nodes of the tree; a shared node counts once for each use
  std::pair<int, int> place{};  // of a placeholder (functions/stamped.h): its line and column; not compared
};

ExprPtr make_column(int column, Type type);
/// A column that holds the values of `e`, which is no ROW.
ExprPtr make_column_of(const Expr& e, int column);
ExprPtr make_null(Type type);
ExprPtr make_integer(int64_t v, Type type);
ExprPtr make_real(double v);
ExprPtr make_string(std::string v);
ExprPtr make_decimal(__int128 v, Type type);
/// A ROW, which exists only until its fields are taken out again, or up to the sink. `present` is null if the row is.
ExprPtr make_row(ExprPtr present, std::vector<std::string> names, std::vector<ExprPtr> fields);
ExprPtr make_call(Op op, Type type, std::vector<ExprPtr> args);
ExprPtr make_call(const Function& function, Type type, std::vector<ExprPtr> args);
/// Whether two expressions are structurally equal.
bool same_expr(const Expr& a, const Expr& b);
/// Adds the columns that the expression reads.
void collect_columns(const Expr& e, std::vector<int>& out);

}  // namespace weir::processor
