#include <memory>
#include <string>

#include "processor/expr/collection.h"
#include "processor/expr/node.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

ExprPtr cast_of_element(const Expr& whole) {
  return make_call(Op::cast, whole.type.element_type(), {make_column(0, whole.args[0]->type.element_type())});
}

/// Converts one element at a time, as CAST does for a column.
class ElementCast {
 public:
  explicit ElementCast(const Expr& whole)
      : element_(whole.args[0]->type.element_type(), 1), cast_(cast_of_element(whole)) {
    columns_.at.push_back(&element_);
  }

  /// Appends the converted element as JSON. False: see failure().
  bool append(std::string& out, std::string_view json, const EvalContext& context) {
    own_.zone = context.zone;
    own_.failed = false;
    own_.arena.clear();
    store_element(json, element_, 0, own_.arena);
    const Vector& value = cast_.eval(columns_, {.rows = nullptr, .count = 1}, own_);
    if (value.null[0] != 0)
      out += "null";
    else
      append_json_value(out, value, 0, {});
    return !own_.failed;
  }
  const std::string& failure() const { return own_.failure; }

 private:
  Vector element_;
  Columns columns_;
  Evaluator cast_;
  EvalContext own_;
};

}  // namespace

void eval_collection_cast(Evaluator::Node& node, const Vector& in, Selection rows, EvalContext& context) {
  if (node.compiled.empty()) node.compiled.push_back(std::make_shared<ElementCast>(*node.expr));
  ElementCast& cast = *static_cast<ElementCast*>(node.compiled[0].get());
  const bool map = in.type.kind == TypeKind::map;
  std::string json;
  rows.each([&](size_t i) {
    node.out.null[i] = in.null[i];
    if (in.null[i] != 0) return;
    json = map ? "{" : "[";
    for (Elements element(in.strings[i]); element.next();) {
      if (json.size() > 1) json += ',';
      if (map) json.append(element.key()).append(":");
      if (cast.append(json, element.value(), context)) continue;
      node.out.null[i] = 1;
      if (node.expr->op == Op::cast) context.fail(i, cast.failure());
      return;
    }
    json += map ? '}' : ']';
    node.out.strings[i] = context.arena.copy(json);
  });
}

}  // namespace weir::processor
