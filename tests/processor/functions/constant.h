#pragma once
#include <string>

#include "base/text/time_zone.h"
#include "processor/expr/evaluator.h"
#include "processor/sql/binders/expr_binder.h"
#include "processor/sql/syntax/parser.h"

namespace weir::processor {

/// The value of an expression without columns: cast to STRING, "NULL", or "error: …" if it does not compile or fails.
inline std::string constant(const std::string& expression, const char* zone = "UTC", Dialect dialect = kNewestDialect) {
  struct NoColumns : Scope {
    Result<ExprPtr> resolve(const ast::Expr&) override { return ExprPtr{}; }
    Dialect dialect() const override { return rules; }
    Dialect rules{};
  } scope;
  scope.rules = dialect;
  auto script = parse_script("INSERT INTO t SELECT CAST(" + expression + " AS STRING) FROM t");
  if (!script) return "error: " + script.error().detail;
  auto bound = bind_expr(*std::get<ast::Insert>((*script)[0]).select->items[0].expr, scope);
  if (!bound) return "error: " + bound.error().detail;
  auto session = TimeZone::compile(zone);
  EvalContext context;
  context.zone = session.get();
  Evaluator evaluator(*bound);
  const Vector& v = evaluator.eval({}, {nullptr, 1}, context);
  if (context.failed) return "error: " + context.failure;
  return v.null[0] ? "NULL" : std::string(v.strings[0]);
}

struct ConstantCase {
  const char* expression;
  const char* value;
};

}  // namespace weir::processor
