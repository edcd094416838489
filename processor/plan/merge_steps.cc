#include "processor/plan/merge_steps.h"

#include <algorithm>

#include "processor/plan/same.h"

namespace weir::processor {

namespace {

/// Kinds that are not listed are never shared.
template <class Step>
bool same_step(const Step&, const Step&) {
  return false;
}
bool same_step(const ScanNode& a, const ScanNode& b) { return a.input == b.input; }
bool same_step(const CalcNode& a, const CalcNode& b) { return same(a.where, b.where) && same(a.columns, b.columns); }
bool same_step(const WindowAssignNode& a, const WindowAssignNode& b) {
  return same(a.time, b.time) && same(a.window, b.window);
}
bool same_step(const WindowAggregateNode& a, const WindowAggregateNode& b) {
  return same(a.given, b.given) && same(a.time, b.time) && same(a.window, b.window) &&
         same(a.partition_by, b.partition_by) && same(a.keys, b.keys) && same(a.aggregates, b.aggregates) &&
         a.over_changes == b.over_changes && a.early == b.early;
}

bool same_node(const PlanNode& a, const PlanNode& b) {
  return a.inputs == b.inputs && a.types == b.types &&
         std::visit(
             []<class A, class B>(const A& x, const B& y) {
               if constexpr (std::is_same_v<A, B>)
                 return same_step(x, y);
               else
                 return false;
             },
             a.step, b.step);
}

}  // namespace

void merge_equal_steps(CompiledJob& job) {
  std::vector<int> replaced_by;                       // by node: the first one that is equal
  std::map<std::vector<int>, std::vector<int>> kept;  // by their inputs
  for (size_t n = 0; n < job.nodes.size(); ++n) {
    PlanNode& node = job.nodes[n];
    for (int& input : node.inputs) input = replaced_by[static_cast<size_t>(input)];
    std::vector<int>& others = kept[node.inputs];
    auto first = std::ranges::find_if(others,
                                      [&](int o) { return same_node(job.nodes[static_cast<size_t>(o)], node); });
    replaced_by.push_back(first == others.end() ? others.emplace_back(static_cast<int>(n)) : *first);
  }
}

}  // namespace weir::processor
