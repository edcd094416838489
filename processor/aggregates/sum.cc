#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/expr/decimal.h"

/// SUM and AVG: the sum and the number of values.
namespace weir::processor {

void save_value_and_count(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  out.u64(s[0]);
  out.count(s[1]);
}

void load_value_and_count(const AggregateContext&, uint64_t* s, StateReader& in) {
  s[0] = in.u64();
  s[1] = in.count(0);
}

void finish_value_and_count(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (!s[1]) return;
  if (out.type.is_float())
    set_real(out, row, real_of(s[0]));
  else
    set_integer(out, row, static_cast<int64_t>(s[0]));
}

namespace {

void update_integers(const AggregateContext&, const AggregateInput& in) {
  const int64_t* values = in.argument->ints.data();
  in.each_value([values](uint64_t* s, size_t i) {
    s[0] += static_cast<uint64_t>(values[i]);
    ++s[1];
  });
}

void merge_integers(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  into[0] += from[0], into[1] += from[1];
}

void update_reals(const AggregateContext&, const AggregateInput& in) {
  const double* values = in.argument->reals.data();
  in.each_value([values](uint64_t* s, size_t i) {
    s[0] = word_of(real_of(s[0]) + values[i]);
    ++s[1];
  });
}

/// Flink rounds every step of SUM(FLOAT), but not of AVG(FLOAT).
void update_floats(const AggregateContext&, const AggregateInput& in) {
  const double* values = in.argument->reals.data();
  in.each_value([values](uint64_t* s, size_t i) {
    s[0] = word_of(static_cast<double>(static_cast<float>(real_of(s[0]) + values[i])));
    ++s[1];
  });
}

void merge_reals(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  if (from[1]) into[0] = into[1] ? word_of(real_of(into[0]) + real_of(from[0])) : from[0];
  into[1] += from[1];
}

void take_back_integers(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  into[0] -= from[0], into[1] -= from[1];
}

void take_back_reals(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  into[1] -= from[1];
  into[0] = into[1] ? word_of(real_of(into[0]) - real_of(from[0])) : 0;
}

void finish_avg(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (!s[1]) return;
  if (out.type.is_float())
    set_real(out, row, real_of(s[0]) / static_cast<double>(s[1]));
  else
    set_integer(out, row, static_cast<int64_t>(s[0]) / static_cast<int64_t>(s[1]));
}

// Of DECIMAL: the words are the sum, its lower half first, and the number of values.

Int128 sum_of(const uint64_t* s) { return static_cast<Int128>(static_cast<unsigned __int128>(s[1]) << 64 | s[0]); }

void add_decimal(uint64_t* s, Int128 v, uint64_t count) {
  // Wraps around beyond 1.7 * 10^38; from 10^38 on, the result is null anyway.
  auto sum = static_cast<unsigned __int128>(sum_of(s)) + static_cast<unsigned __int128>(v);
  s[0] = static_cast<uint64_t>(sum), s[1] = static_cast<uint64_t>(sum >> 64);
  s[2] += count;
}

void update_decimals(const AggregateContext&, const AggregateInput& in) {
  const std::string_view* values = in.argument->strings.data();
  in.each_value([values](uint64_t* s, size_t i) { add_decimal(s, load_decimal(values[i]), 1); });
}

void merge_decimals(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  add_decimal(into, sum_of(from), from[2]);
}

void take_back_decimals(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  add_decimal(into, -sum_of(from), -from[2]);
}

/// A sum with more than 38 digits is null.
void finish_decimal_sum(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (!s[2]) return;
  if (auto sum = rescale(sum_of(s), out.type.scale, out.type)) put_decimal(out, row, *sum);
}

void finish_decimal_avg(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  const int scale = context.call->argument->type.scale;
  if (!s[2] || !rescale(sum_of(s), scale, {TypeKind::decimal, kDecimalDigitsMax, scale})) return;
  auto mean = decimal_compute('/', sum_of(s), scale, static_cast<Int128>(s[2]), 0, out.type);
  if (mean) put_decimal(out, row, *mean);
}

void save_decimal(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  out.u64(s[0]);
  out.u64(s[1]);
  out.count(s[2]);
}

void load_decimal_sum(const AggregateContext&, uint64_t* s, StateReader& in) {
  s[0] = in.u64();
  s[1] = in.u64();
  s[2] = in.count(0);
}

using Update = void (*)(const AggregateContext&, const AggregateInput&);
using Merge = void (*)(const AggregateContext&, uint64_t*, const uint64_t*);
using Finish = void (*)(const AggregateContext&, const uint64_t*, Vector&, size_t);

constexpr AggregateKernel kernel(RowOrder order, Update update, Merge merge, Finish finish) {
  const bool integers = merge == merge_integers;
  return {.words = 2,
          .order = order,
          .update = update,
          .merge = merge,
          .finish = finish,
          .save = save_value_and_count,
          .load = load_value_and_count,
          .take_back = integers ? take_back_integers : take_back_reals};
}

constexpr AggregateKernel kSumOfIntegers = kernel(RowOrder::none, update_integers, merge_integers,
                                                  finish_value_and_count);
constexpr AggregateKernel kSumOfDoubles = kernel(RowOrder::lanes, update_reals, merge_reals, finish_value_and_count);
constexpr AggregateKernel kSumOfFloats = kernel(RowOrder::lanes, update_floats, merge_reals, finish_value_and_count);
constexpr AggregateKernel kAvgOfIntegers = kernel(RowOrder::none, update_integers, merge_integers, finish_avg);
constexpr AggregateKernel kSumOfDecimals{.words = 3,
                                         .update = update_decimals,
                                         .merge = merge_decimals,
                                         .finish = finish_decimal_sum,
                                         .save = save_decimal,
                                         .load = load_decimal_sum,
                                         .take_back = take_back_decimals};
constexpr AggregateKernel kAvgOfDecimals{.words = 3,
                                         .update = update_decimals,
                                         .merge = merge_decimals,
                                         .finish = finish_decimal_avg,
                                         .save = save_decimal,
                                         .load = load_decimal_sum,
                                         .take_back = take_back_decimals};
constexpr AggregateKernel kAvgOfReals = kernel(RowOrder::lanes, update_reals, merge_reals, finish_avg);

Status bind_sum(const AggregateArguments& args, AggregateCall& out) {
  Type t = args.type();
  if (t.is_decimal()) {  // LogicalTypeMerging.findSumAggType
    out.argument = args.values[0], out.type = {TypeKind::decimal, kDecimalDigitsMax, t.scale};
    out.kernel = &kSumOfDecimals;
    return {};
  }
  if (!t.is_numeric()) return args.mismatch(0, "needs a number");
  out.argument = args.values[0], out.type = t;
  out.kernel = !t.is_float() ? &kSumOfIntegers : t.kind == TypeKind::float_ ? &kSumOfFloats : &kSumOfDoubles;
  return {};
}

Status bind_avg(const AggregateArguments& args, AggregateCall& out) {
  TRY(bind_sum(args, out));
  if (out.type.is_decimal()) {  // findAvgAggType
    out.type.scale = std::max(out.type.scale, 6);
    out.kernel = &kAvgOfDecimals;
    return {};
  }
  out.kernel = out.type.is_float() ? &kAvgOfReals : &kAvgOfIntegers;
  return {};
}

}  // namespace

const AggregateFunction kSumAggregate{
    .name = "SUM",
    .bind = bind_sum,
    .usage = "SUM([DISTINCT] number)",
    .text = "Sum in the type of the argument; integers wrap on overflow. Of `DECIMAL(p, s)`: `DECIMAL(38, s)`"};
const AggregateFunction kAvgAggregate{.name = "AVG",
                                      .bind = bind_avg,
                                      .usage = "AVG([DISTINCT] number)",
                                      .text =
                                          "Mean in the type of the argument; for integers truncated toward zero. Of "
                                          "`DECIMAL`: with at least 6 decimal places"};

}  // namespace weir::processor
