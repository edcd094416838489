#pragma once
#include <optional>
#include <span>
#include <vector>

#include "processor/aggregates/call.h"
#include "processor/expr/evaluator.h"

namespace weir::processor {

/// An aggregate of a GROUP BY that a later column is computed from.
struct ColumnTerm {
  size_t aggregate = 0;
  bool subtracted = false;
  bool operator==(const ColumnTerm&) const = default;
};
using ColumnTerms = std::vector<ColumnTerm>;

/// The terms of an expression, given those of the columns that it reads. A divisor and the conditions of a CASE only
/// scale or guard a result, so they count only if the rest of the expression has no aggregate.
ColumnTerms terms_of(const Expr& e, const std::vector<ColumnTerms>& columns);

/// Tells which of a group's rows are behind a column of its result, and which of them matter most.
///
/// These are the rows that the column's aggregates take: those that pass FILTER, whose argument is not NULL, and for
/// which a SUM(CASE …) over constants adds something. If the only such aggregate is subtracted, as in
/// COUNT(*) - COUNT(*) FILTER (…), they are the others.
class ColumnCause {
 public:
  /// What selects the rows. Rows may also be left out because they have no value to be ranked by.
  enum class Filter : uint8_t { none, condition, late };
  enum class Order : uint8_t { earliest, largest, smallest };

  /// Without terms, all rows are behind the column.
  ColumnCause(const ColumnTerms& terms, std::span<const AggregateCall> aggregates);

  Filter filter() const;
  Order order() const { return order_; }

  /// Evaluates the aggregates' arguments over the input of the GROUP BY. `late` marks the rows for COUNT_LATE(). The
  /// next two functions give the results.
  void evaluate(const Columns& columns, Selection rows, const std::vector<bool>& late, EvalContext& context);
  bool has(size_t row) const { return taken_[row] != inverted_; }
  /// Precondition: has(row), and the order is not `earliest`. The type holds every BIGINT exactly.
  long double ranked_value(size_t row) const { return values_[row]; }

 private:
  struct Part {
    std::optional<Evaluator> filter{}, argument{};
    bool skips_zero = false, only_late = false;
    Order order = Order::earliest;

    bool is_filtered() const { return filter || only_late || (argument && order == Order::earliest); }
  };
  static Part part_of(const AggregateCall& call);

  std::vector<Part> parts_;  // A row is taken if any part takes it.
  bool inverted_ = false;
  Order order_ = Order::earliest;
  std::vector<bool> taken_ = std::vector<bool>(kBatchRows);
  std::vector<long double> values_ = std::vector<long double>(kBatchRows);
  std::vector<uint16_t> passing_;
};

const char* name_of(ColumnCause::Filter filter);
const char* name_of(ColumnCause::Order order);

}  // namespace weir::processor
