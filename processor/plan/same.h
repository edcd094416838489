#pragma once
#include <algorithm>
#include <vector>

#include "processor/plan/plan.h"

/// Whether parts of plans are equal, though they come from different scripts or places of a script.
namespace weir::processor {

inline bool same(const ExprPtr& a, const ExprPtr& b) { return a == b || (a && b && same_expr(*a, *b)); }
inline bool same(const AggregateCall& a, const AggregateCall& b) {
  return a.kernel == b.kernel && a.distinct == b.distinct && same(a.argument, b.argument) && same(a.filter, b.filter) &&
         a.fraction == b.fraction && a.fractions == b.fractions && a.offset == b.offset &&
         same(a.otherwise, b.otherwise) && a.text == b.text && a.keeps_null == b.keeps_null &&
         a.counts_late == b.counts_late && a.of_values == b.of_values && a.each_once == b.each_once && a.type == b.type;
}
inline bool same(const WindowRankNode::SortKey& a, const WindowRankNode::SortKey& b) {
  return same(a.expr, b.expr) && a.descending == b.descending && a.nulls_first == b.nulls_first;
}
inline bool same(const WindowSpec& a, const WindowSpec& b) {
  return a.kind == b.kind && a.size_ms == b.size_ms && a.slice_ms == b.slice_ms && a.offset_ms == b.offset_ms &&
         a.size_rows == b.size_rows && a.slide_rows == b.slide_rows;
}
inline bool same(const WindowColumns& a, const WindowColumns& b) { return a.start == b.start && a.end == b.end; }
template <class T>
bool same(const std::vector<T>& a, const std::vector<T>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const T& x, const T& y) { return same(x, y); });
}

}  // namespace weir::processor
