#include "processor/ops/rows/unnest.h"

#include "processor/expr/collection.h"

namespace weir::processor {

namespace {

constexpr size_t kKey = 0, kValue = 1, kNumber = 2, kAddedColumns = 3;

}  // namespace

Unnest::Unnest(const PlanNode& node)
    : CopyRows(node, node.types.size() - kAddedColumns),
      outer_(node.as<UnnestNode>()->outer),
      skips_null_(node.as<UnnestNode>()->collection->type.kind == TypeKind::array &&
                  node.as<UnnestNode>()->collection->type.element == TypeKind::row),
      collection_(node.as<UnnestNode>()->collection) {}

void Unnest::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  collections_ = &collection_.eval(rows.columns, rows.rows, context);
  prepare_copies(rows, context);
}

void Unnest::unseen(int /*port*/, const UnseenRow& row, EvalContext& context) {
  collections_ = row.value_of(collection_, context);
  if (collections_) copy_unseen(row, context);
}

void Unnest::spread(const RowBatch& rows, EvalContext& context) {
  rows.rows.each([&](size_t i) {
    const int64_t time_ms = rows.time_ms ? rows.time_ms[i] : 0;
    Elements elements(collections_->null[i] ? "[]" : collections_->strings[i]);
    int64_t number = 0;
    bool any = false;
    while (elements.next()) {
      ++number;
      if (skips_null_ && elements.value() == "null") continue;
      any = true;
      added(kKey).null[next()] = elements.key().empty();
      if (!elements.key().empty()) store_element(elements.key(), added(kKey), next(), context.arena);
      store_element(elements.value(), added(kValue), next(), context.arena);
      added(kNumber).null[next()] = 0;
      added(kNumber).ints[next()] = number;
      copy(i, time_ms);
    }
    if (any || !outer_) return;
    for (size_t c = 0; c < kAddedColumns; ++c) added(c).null[next()] = 1;
    copy(i, time_ms);
  });
}

}  // namespace weir::processor
