#pragma once
#include <string>
#include <vector>

#include "processor/expr/expr.h"

namespace weir::processor {

struct AggregateKernel;

/// One aggregate of a query, such as COUNT(DISTINCT user) FILTER (WHERE ok).
struct AggregateCall {
  std::string function;                     // as the script calls it
  const AggregateKernel* kernel = nullptr;  // computes the aggregate, without DISTINCT
  bool distinct = false;
  ExprPtr argument;  // none for COUNT(*)
  ExprPtr filter;
  double fraction = 0;            // PERCENTILE
  std::vector<double> fractions;  // the same for an ARRAY of them
  int64_t offset = 0;             // LAG: how many rows back
  ExprPtr otherwise;              // LAG: the constant for the first rows; null: NULL
  std::string text;               // LISTAGG: the separator
  bool keeps_null = false;        // JSON_ARRAYAGG: NULL ON NULL
  bool counts_late = false;       // COUNT_LATE: only the rows that their window has taken from a closed one
  // Over rows that change: what computes the result from the values that are left (follow_changes()), each taken once.
  const AggregateKernel* of_values = nullptr;
  bool each_once = false;
  Type type;  // of the result
};

}  // namespace weir::processor
