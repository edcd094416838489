#pragma once
#include "processor/monitor/promql/ast.h"
#include "processor/monitor/promql/rows.h"

namespace weir::processor::promql {

/// sum, topk and the other aggregations. `parameter` is the number at each step, `text` the label's name of
/// count_values. Errors: invalid_request for a parameter that is out of range; those of `count_row`.
struct AggregateParameter {
  std::vector<double> numbers;
  std::string text;
};
Result<Rows> aggregate(const Aggregate& how, const AggregateParameter& parameter, Rows rows, const Steps& steps,
                       const CountRow& count_row);

}  // namespace weir::processor::promql
