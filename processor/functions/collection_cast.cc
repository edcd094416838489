#include <memory>
#include <string>

#include "processor/expr/collection.h"
#include "processor/expr/node.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

/// Converts one element at a time, as CAST does for a column.
class ElementCast {
 public:
  ElementCast(Type from, Type to) : element_(from, 1), cast_(make_call(Op::cast, to, {make_column(0, from)})) {
    columns_.at.push_back(&element_);
  }

  /// Appends the converted element as JSON. A failure is reported for `row`.
  void append(std::string& out, std::string_view json, size_t row, EvalContext& context) {
    own_.zone = context.zone;
    own_.failed = false;
    own_.arena.clear();
    store_element(json, element_, 0, own_.arena);
    const Vector& value = cast_.eval(columns_, {.rows = nullptr, .count = 1}, own_);
    if (own_.failed) context.fail(row, own_.failure);
    if (value.null[0] != 0)
      out += "null";
    else
      append_json_value(out, value, 0, {});
  }

 private:
  Vector element_;
  Columns columns_;
  Evaluator cast_;
  EvalContext own_;
};

}  // namespace

void eval_collection_cast(Evaluator::Node& node, const Vector& in, Selection rows, EvalContext& context) {
  if (node.compiled.empty())
    node.compiled.push_back(std::make_shared<ElementCast>(in.type.element_type(), node.out.type.element_type()));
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
      cast.append(json, element.value(), i, context);
    }
    json += map ? '}' : ']';
    node.out.strings[i] = context.arena.copy(json);
  });
}

}  // namespace weir::processor
