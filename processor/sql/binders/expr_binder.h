#pragma once
#include <optional>

#include "base/util/result.h"
#include "processor/expr/dialect.h"
#include "processor/expr/expr.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// Resolves names at one place of a query. The binder calls it for each node before it binds the node itself.
class Scope {
 public:
  virtual ~Scope() = default;
  /// The expression for a whole node (a column, an aggregate, a grouping key), or null if its parts must be bound one
  /// by one.
  virtual Result<ExprPtr> resolve(const ast::Expr& e) = 0;  // null: not resolved
  virtual Dialect dialect() const = 0;
};

/// Resolves the names and types of an expression. Errors carry the node's position.
Result<ExprPtr> bind_expr(const ast::Expr& e, Scope& scope);
Result<Type> bind_type(const ast::TypeName& name);
/// An error if `e` exceeds kExprHeightMax or kExprPartsMax.
Status check_size(const Expr& e, Position at);
/// COUNT, SUM, AVG, MIN, MAX, PERCENTILE.
bool is_aggregate(const ast::Expr& e);

}  // namespace weir::processor
