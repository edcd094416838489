#include <numeric>

#include "base/text/characters.h"
#include "processor/functions/registry.h"
#include "processor/typing/coercion.h"
#include "processor/typing/mixed_times.h"

namespace weir::processor {

namespace {

/// A call of `op` with its arguments from `first` on brought to one type, which is also that of the result.
template <Op kOp, size_t kFirst = 0>
Result<ExprPtr> bind_unified(CallSite& site) {
  std::vector<size_t> which(site.args.size() - kFirst);
  std::iota(which.begin(), which.end(), kFirst);
  TRY_ASSIGN(Type type, unify(site.args, which, site.at, site.dialect));
  return make_call(kOp, type, std::move(site.args));
}

Result<ExprPtr> bind_null_if(CallSite& site) {
  ExprPtr a = site.args[0], b = site.args[1];
  align_times(a, b, Comparison::equality, site.dialect);
  if (!make_comparable(a, b, site.dialect)) return type_mismatch(site.at, "compare", a->type, b->type);
  const ExprPtr& value = site.args[0];
  if (a->type == value->type || value->type.kind == TypeKind::null || site.dialect == Dialect::v0_1)
    return make_call(Op::null_if, a->type, {a, b});
  return make_call(Op::case_, value->type, {make_call(Op::eq, kBoolean, {a, b}), make_null(value->type), value});
}

Result<ExprPtr> bind_type_of(CallSite& site) {
  const Expr& value = *site.args[0];
  const bool literal = value.op == Op::literal && !value.null;
  const std::string name = literal && value.type.is_text() ? "CHAR(" + std::to_string(character_count(value.text)) + ")"
                                                           : type_name(value.type);
  return make_string(literal ? name + " NOT NULL" : name);
}

}  // namespace

const std::vector<Function>& conditional_functions() {
  static const std::vector<Function> rows = {
      {.name = "IF",
       .parameters = "BOOLEAN, ANY, ANY",
       .bind = bind_unified<Op::case_, 1>,
       .text = "The second argument if the condition is true, otherwise the third.",
       .examples = {{"IF(1 > 2, 'a', 'b')", "b"}}},
      {.name = "COALESCE",
       .parameters = "ANY, …",
       .bind = bind_unified<Op::coalesce>,
       .text = "The first argument that is not NULL. Later ones are not evaluated.",
       .examples = {{"COALESCE(CAST(NULL AS INT), 2, 3)", "2"}}},
      {.name = "IFNULL",
       .parameters = "ANY, ANY",
       .bind = bind_unified<Op::coalesce>,
       .text = "The second argument if the first is NULL.",
       .examples = {{"IFNULL(CAST(NULL AS INT), 2)", "2"}}},
      {.name = "NULLIF",
       .parameters = "ANY, ANY",
       .bind = bind_null_if,
       .text = "NULL if the arguments are equal, otherwise the first.",
       .examples = {{"NULLIF(5, 5)", "NULL"}, {"NULLIF(5, 0)", "5"}}},
      {.name = "GREATEST",
       .parameters = "ANY, …",
       .bind = bind_unified<Op::greatest>,
       .text = "The greatest argument; NULL if any of them is NULL.",
       .examples = {{"GREATEST(1, 3, 2)", "3"}}},
      {.name = "LEAST",
       .parameters = "ANY, …",
       .bind = bind_unified<Op::least>,
       .text = "The least argument; NULL if any of them is NULL.",
       .examples = {{"LEAST('b', 'a')", "a"}}},
      {.name = "TYPEOF",
       .parameters = "ANY",
       .bind = bind_type_of,
       .text = "The type of the argument.",
       .examples = {{"TYPEOF(CAST(1 AS DECIMAL(5, 2)))", "DECIMAL(5, 2)"}, {"TYPEOF('abc')", "CHAR(3) NOT NULL"}}},
  };
  return rows;
}

}  // namespace weir::processor
