#pragma once
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// The expressions that a node evaluates over the rows of its input `port`, besides event times. Some may be null.
inline std::vector<ExprPtr*> step_expressions(PlanNode& node, size_t port) {
  std::vector<ExprPtr*> out;
  const auto add = [&](std::vector<ExprPtr>& list) {
    for (ExprPtr& e : list) out.push_back(&e);
  };
  const auto collect = [&](auto& step) {
    if constexpr (requires { step.where; }) {
      out.push_back(&step.where);
      add(step.columns);
    }
    if constexpr (requires { step.collection; }) out.push_back(&step.collection);
    if constexpr (requires { step.partition_by; }) add(step.partition_by);
    if constexpr (requires { step.values; }) add(step.values);
    if constexpr (requires { step.keys.size(); }) add(step.keys);
    if constexpr (requires { step.keys[0].size(); }) add(step.keys[port]);
    if constexpr (requires { step.order_by; })
      for (auto& key : step.order_by) out.push_back(&key.expr);
    if constexpr (requires { step.then_by; })
      for (auto& key : step.then_by) out.push_back(&key.expr);
    if constexpr (requires { step.aggregates; })
      for (AggregateCall& call : step.aggregates) out.insert(out.end(), {&call.argument, &call.filter});
  };
  std::visit(collect, node.step);
  return out;
}

}  // namespace weir::processor
