#pragma once
#include <string>
#include <utility>
#include <vector>

#include "processor/expr/expr.h"

namespace weir::processor {

/// What expressions over the rows of one plan node are called.
struct ExprNames {
  std::vector<std::string> columns;                         // by column number
  std::vector<std::pair<ExprPtr, std::string>> computed{};  // computed columns of a table
};

/// An expression as SQL, for people: `duration_ms / 1000 > 5`. A long one ends with "…".
std::string expr_text(const Expr& e, const ExprNames& names);

/// "90 s", "5 min", "1 h": in the largest unit that gives a whole number.
std::string span_text(int64_t millis);

}  // namespace weir::processor
