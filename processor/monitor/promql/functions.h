#pragma once
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/promql/ast.h"
#include "processor/monitor/promql/rows.h"

namespace weir::processor::promql {

/// What a function over a range vector sees of one series at one step. It has at least one sample and no stale markers.
struct Window {
  std::span<const Sample> samples;
  std::span<const double> before_resets;  // for counters: the last value before each reset
  int64_t start_ms = 0, end_ms = 0;       // the range, both ends included
  int64_t time_ms = 0;                    // of the step
  double best = 0;                        // for OfWindow::prefers; NaN only if there is nothing else
  std::array<double, 2> parameters{};     // the scalar arguments, as far as the function has any
};

/// f(instant vector), value by value.
using OfValue = double (*)(double);
/// f(range vector), series by series; kAbsent where the result has no sample.
struct OfWindow {
  double (*function)(const Window&);
  bool counter = false;                       // needs before_resets
  bool ends = false;                          // its time does not depend on the number of samples
  bool (*prefers)(double, double) = nullptr;  // needs the value that this prefers to all others
  bool takes_factors = false;                 // its parameters lie between 0 and 1
};
/// Any other function.
struct Arguments {
  const Call& call;
  std::vector<Rows> rows;  // empty for strings
  const Steps& steps;
  CountRow count_row;

  const std::string& text(size_t i) const;
};
using OfRows = Result<Rows> (*)(Arguments&);

struct Function {
  std::string_view name;
  std::vector<Type> args;
  Type returns;
  std::variant<OfValue, OfWindow, OfRows> how;
  size_t args_min;         // the others may be left out
  bool repeats = false;    // the last argument may stand any number of times
  bool uses_time = false;  // gives another result at each step, even if the arguments do not change
};

std::vector<Function> window_functions();
std::vector<Function> row_functions();

/// 1 at each step at which none of the rows has a value. `e` is what gave the rows: the result has the labels that each
/// series of a selector must have.
Result<Rows> absence(const Rows& rows, const Expr& e, const Steps& steps);

/// Null if there is none. Names are case-sensitive.
const Function* find_function(std::string_view name);
std::vector<std::string> function_names();

}  // namespace weir::processor::promql
