#include "processor/job/search/column_cause.h"

#include <algorithm>

#include "processor/aggregates/functions.h"
#include "processor/expr/decimal.h"
#include "processor/ops/calc.h"

namespace weir::processor {
namespace {

/// Whether an argument decides on the result of the expression, or scales it, without being part of it.
bool is_side_argument(const Expr& e, size_t i) {
  return e.op == Op::case_ ? i % 2 == 0 && i + 1 < e.args.size() : e.op == Op::div && i == 1;
}

/// Whether a number stands for a condition, like CASE WHEN failed THEN 1 ELSE 0 END.
bool is_indicator(const Expr& e) {
  const auto is_constant = [](const Expr& value) {
    std::vector<int> reads;
    collect_columns(value, reads);
    return reads.empty();
  };
  if (e.op == Op::cast) return e.args[0]->type.is_boolean() || is_indicator(*e.args[0]);
  if (e.op != Op::case_) return false;
  for (size_t i = 0; i < e.args.size(); ++i)
    if (!is_side_argument(e, i) && !is_constant(*e.args[i])) return false;
  return true;
}

long double argument_number(const Vector& values, size_t row) {
  if (values.type.is_decimal()) return decimal_to_double(load_decimal(values.strings[row]), values.type);
  if (values.type.is_float()) return values.reals[row];
  return static_cast<long double>(values.ints[row]);
}

}  // namespace

ColumnTerms terms_of(const Expr& e, const std::vector<ColumnTerms>& columns) {
  if (e.op == Op::column) return columns[static_cast<size_t>(e.column)];
  ColumnTerms main, side;
  for (size_t i = 0; i < e.args.size(); ++i) {
    ColumnTerms& terms = is_side_argument(e, i) ? side : main;
    for (ColumnTerm term : terms_of(*e.args[i], columns)) {
      term.subtracted = term.subtracted != (e.op == Op::negate || (e.op == Op::sub && i == 1));
      if (std::ranges::count(terms, term) == 0) terms.push_back(term);
    }
  }
  return main.empty() ? side : main;
}

ColumnCause::Part ColumnCause::part_of(const AggregateCall& call) {
  Part part{.only_late = call.counts_late};
  if (call.filter) part.filter.emplace(call.filter);
  if (!call.argument) return part;
  const AggregateFunction* function = find_aggregate(call.function);
  const bool of_numbers = call.argument->type.is_numeric() || call.argument->type.is_decimal();
  const bool grows = function == &kSumAggregate || function == &kAvgAggregate || function == &kMaxAggregate ||
                     function == &kPercentileAggregate || function == &kApproxPercentileAggregate;
  if (of_numbers && grows && is_indicator(*call.argument))
    part.skips_zero = true;
  else if (of_numbers && (grows || function == &kMinAggregate))
    part.order = grows ? Order::largest : Order::smallest;
  else if (function != &kCountAggregate || call.distinct)
    return part;
  part.argument.emplace(call.argument);
  return part;
}

ColumnCause::ColumnCause(const ColumnTerms& terms, std::span<const AggregateCall> aggregates) {
  std::vector<Part> subtracted;
  for (const ColumnTerm& term : terms) {
    Part part = part_of(aggregates[term.aggregate]);
    if (part.is_filtered() || part.argument) (term.subtracted ? subtracted : parts_).push_back(std::move(part));
  }
  if (parts_.empty() && subtracted.size() == 1 && subtracted[0].order == Order::earliest) {
    parts_ = std::move(subtracted);
    inverted_ = true;
  }
  if (parts_.empty()) parts_.emplace_back();
  const Part& first = parts_[0];
  const auto ranks_alike = [&](const Part& part) {
    return part.order == first.order && same_expr(*part.argument->expr(), *first.argument->expr());
  };
  if (first.order != Order::earliest && std::ranges::all_of(parts_, ranks_alike)) order_ = first.order;
}

ColumnCause::Filter ColumnCause::filter() const {
  if (!inverted_ && std::ranges::all_of(parts_, &Part::only_late)) return Filter::late;
  return std::ranges::all_of(parts_, &Part::is_filtered) ? Filter::condition : Filter::none;
}

void ColumnCause::evaluate(const Columns& columns, Selection rows, const std::vector<bool>& late,
                           EvalContext& context) {
  rows.each([&](size_t i) { taken_[i] = false; });
  for (Part& part : parts_) {
    const Selection passed = part.filter ? where_true(part.filter->eval(columns, rows, context), rows, passing_) : rows;
    if (context.failed) return;
    if (passed.count == 0) continue;
    const Vector* argument = part.argument ? &part.argument->eval(columns, passed, context) : nullptr;
    if (context.failed) return;
    passed.each([&](size_t i) {
      if (part.only_late && !late[i]) return;
      if (argument && (argument->null[i] || (part.skips_zero && argument_number(*argument, i) == 0))) return;
      taken_[i] = true;
      if (argument && order_ != Order::earliest) values_[i] = argument_number(*argument, i);
    });
  }
}

const char* name_of(ColumnCause::Filter filter) {
  using enum ColumnCause::Filter;
  return filter == condition ? "condition" : filter == late ? "late" : "none";
}

const char* name_of(ColumnCause::Order order) {
  using enum ColumnCause::Order;
  return order == largest ? "largest" : order == smallest ? "smallest" : "earliest";
}

}  // namespace weir::processor
