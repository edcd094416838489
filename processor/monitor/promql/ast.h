#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "processor/monitor/series/series.h"

/// A PromQL expression as a tree. The parser builds it, the checker adds the types, the evaluator only reads it.
namespace weir::processor::promql {

enum class Type : uint8_t { scalar, vector, range, string };
/// As the documentation of Prometheus calls it: "instant vector".
std::string_view type_name(Type type);

enum class Operator : uint8_t {
  add,
  subtract,
  multiply,
  divide,
  modulo,
  power,
  atan2,
  equal,
  not_equal,
  greater,
  less,
  greater_equal,
  less_equal,
  and_,
  or_,
  unless,
};
inline bool is_comparison(Operator op) { return op >= Operator::equal && op <= Operator::less_equal; }
inline bool is_set_operation(Operator op) { return op >= Operator::and_; }
std::string_view operator_text(Operator op);

enum class Aggregation : uint8_t {
  sum,
  avg,
  count,
  min,
  max,
  group,
  stddev,
  stdvar,
  topk,
  bottomk,
  quantile,
  count_values,
};
inline bool has_parameter(Aggregation a) { return a >= Aggregation::topk; }
std::string_view aggregation_text(Aggregation a);

struct Function;
struct Expr;
using ExprPtr = std::unique_ptr<Expr>;

/// Moves the time at which a selector or subquery reads: `@` fixes it, `offset` goes back from there.
struct TimeShift {
  enum class At : uint8_t { step, time, start, end };  // start and end are those of the whole query
  At at = At::step;
  int64_t at_ms = 0;  // with At::time
  int64_t offset_ms = 0;
};

struct Number {
  double value = 0;
};
struct Text {
  std::string value;
};
struct Selector {
  std::string name;                    // before the braces; also one of the matchers
  std::vector<LabelMatcher> matchers;  // as written; that of the name is the last one
  int64_t range_ms = 0;                // 0: an instant vector
  TimeShift shift;
};
struct Subquery {
  ExprPtr expr;
  int64_t range_ms = 0;
  int64_t step_ms = 0;  // 0: the default
  TimeShift shift;
};
struct Parentheses {
  ExprPtr expr;
};
struct Sign {
  bool negative = false;
  ExprPtr expr;
};

/// How `on`, `ignoring`, `group_left` and `group_right` pair the series of two vectors.
struct Matching {
  enum class Group : uint8_t { none, left, right };
  bool on = false;                   // else: all labels but `labels`
  std::vector<std::string> labels;   // sorted by the checker
  Group group = Group::none;         // the side on which several series may match one of the other
  std::vector<std::string> include;  // labels that the result takes from the other side
};
struct Operation {
  Operator op = Operator::add;
  bool returns_bool = false;
  Matching matching;
  ExprPtr left, right;
};
struct Call {
  const Function* function = nullptr;
  std::vector<ExprPtr> args;
};
/// Which labels tell the groups of an aggregation apart.
struct Grouping {
  bool without = false;             // all but `labels`; else only these
  std::vector<std::string> labels;  // sorted by the checker
};
struct Aggregate {
  Aggregation how = Aggregation::sum;
  Grouping grouping;
  ExprPtr parameter;  // of topk, bottomk, quantile and count_values
  ExprPtr expr;
};

struct Expr {
  std::variant<Number, Text, Selector, Subquery, Parentheses, Sign, Operation, Call, Aggregate> node;
  size_t at = 0;   // where it starts in the query, in bytes
  int height = 1;  // of the tree below it
  Type type = Type::scalar;
  bool fixed = false;  // has the same value at each step, so one evaluation is enough
};

/// What is inside of any parentheses around an expression.
const Expr& without_parentheses(const Expr& e);

/// The expression as one line of PromQL.
std::string to_text(const Expr& e);

}  // namespace weir::processor::promql
