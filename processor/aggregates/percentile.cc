#include <algorithm>
#include <cmath>
#include <string>

#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/formats/json/json_values.h"
#include "processor/keys/value_set.h"
#include "processor/typing/coercion.h"

/// PERCENTILE and APPROX_PERCENTILE: a pointer to the multiset of the values.
namespace weir::processor {

namespace {

/// Also knows the least and the largest value from before they were rounded.
struct PercentileBag : ValueBag {
  using ValueBag::ValueBag;

  void include(double v) {
    if (v < least) least = v;
    if (v > largest) largest = v;
  }
  /// NaN stays NaN.
  double within_bounds(double v) const { return v < least ? least : v > largest ? largest : v; }
  double bounded_percentile(double fraction) const { return within_bounds(percentile(fraction)); }

  double least = HUGE_VAL, largest = -HUGE_VAL;
};

PercentileBag& bag_of(const AggregateContext& context, uint64_t* s) {
  auto*& bag = pointer<PercentileBag>(s);
  if (!bag) bag = new PercentileBag(context.external_bytes), *context.external_bytes += kObjectBytes;
  return *bag;
}

/// For APPROX_PERCENTILE: rounds to one of 32 values for each power of two, so that only their counts have to be kept.
/// The result is at most 1.1 % off, for every fraction and after every merge. Only operations that IEEE 754 rounds
/// exactly are used: all machines agree on the buckets.
double rounded(double v) {
  constexpr size_t kBuckets = 32;
  struct Buckets {
    double begin[kBuckets], value[kBuckets];
    Buckets() {
      double ratio = std::sqrt(std::sqrt(std::sqrt(std::sqrt(std::sqrt(2.0)))));
      begin[0] = 0.5;
      for (size_t i = 1; i < kBuckets; ++i) begin[i] = begin[i - 1] * ratio;
      for (size_t i = 0; i < kBuckets; ++i) value[i] = begin[i] * (2 * ratio / (1 + ratio));
    }
  };
  static const Buckets buckets;
  if (v == 0 || !std::isfinite(v)) return v;
  int exponent = 0;
  double fraction = std::frexp(std::fabs(v), &exponent);  // in [0.5, 1)
  auto next = std::upper_bound(buckets.begin, buckets.begin + kBuckets, fraction);
  return std::copysign(std::ldexp(buckets.value[next - buckets.begin - 1], exponent), v);
}

template <bool kApprox>
void update_percentile(const AggregateContext& context, const AggregateInput& in) {
  const Vector& v = *in.argument;
  bool real = v.type.is_float();
  // The bags lie scattered over the memory, so a block of them is loaded in parallel.
  constexpr size_t kBlock = 32;
  std::pair<ValueBag*, double> block[kBlock];
  size_t n = 0;
  auto flush = [&] {
    for (size_t k = 0; k < n; ++k) block[k].first->add(block[k].second);
    n = 0;
  };
  in.each_value([&](uint64_t* s, size_t i) {
    const double value = real ? v.reals[i] : static_cast<double>(v.ints[i]);
    PercentileBag& bag = bag_of(context, s);
    bag.include(value);
    block[n] = {&bag, kApprox ? rounded(value) : value};
    block[n].first->prefetch(block[n].second);
    if (++n == kBlock) flush();
  });
  flush();
}

void merge_percentile(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  const auto* bag = pointer<PercentileBag>(from);
  if (!bag) return;
  PercentileBag& both = bag_of(context, into);
  both.merge(*bag);
  both.least = std::min(both.least, bag->least);
  both.largest = std::max(both.largest, bag->largest);
}

void finish_percentile(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  if (const auto* bag = pointer<PercentileBag>(s)) set_real(out, row, bag->bounded_percentile(context.call->fraction));
}

/// Of an ARRAY of fractions. The second word points to the text of the result.
void finish_several(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  const auto* bag = pointer<PercentileBag>(s);
  if (!bag) return;
  auto*& text = pointer<std::string>(const_cast<uint64_t*>(s) + 1);
  if (!text) text = new std::string;
  *text = "[";
  Vector value(kDouble, 1);
  for (double fraction : context.call->fractions) {
    if (text->size() > 1) *text += ',';
    set_real(value, 0, bag->bounded_percentile(fraction));
    append_json_value(*text, value, 0, {});
  }
  out.null[row] = 0, out.strings[row] = *text += ']';
}

/// A bound matters only where a rounded value lies beyond it, and is then stored in place of that value.
void save_percentile(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  const auto* bag = pointer<PercentileBag>(s);
  const std::vector<ValueBag::Run> runs = bag ? bag->runs() : std::vector<ValueBag::Run>();
  out.count(runs.size());
  for (auto [v, n] : runs) out.u64(word_of(bag->within_bounds(v))), out.count(n);
}

template <bool kApprox>
void load_percentile(const AggregateContext& context, uint64_t* s, StateReader& in) {
  std::vector<ValueBag::Run> runs;
  for (uint64_t n = in.count(9); n > 0 && in.ok(); --n) {
    const double stored = real_of(in.u64()), v = kApprox ? rounded(stored) : stored;
    bag_of(context, s).include(stored);
    // A stored bound may lie apart from the other values of its bucket.
    if (!kApprox || runs.empty() || runs.back().first != v) runs.emplace_back(v, 0);
    runs.back().second += in.count(0);
  }
  for (const auto& [v, times] : runs)
    if (!bag_of(context, s).append_run(v, times)) in.fail();
}

void release(const AggregateContext& context, uint64_t* s) {
  auto*& bag = pointer<PercentileBag>(s);
  if (bag) *context.external_bytes -= kObjectBytes;
  delete bag;
  bag = nullptr;
}

void release_several(const AggregateContext& context, uint64_t* s) {
  release(context, s);
  auto*& text = pointer<std::string>(s + 1);
  delete text;
  text = nullptr;
}

template <bool kApprox>
constexpr AggregateKernel kSeveral{.words = 2,
                                   .update = update_percentile<kApprox>,
                                   .merge = merge_percentile,
                                   .finish = finish_several,
                                   .save = save_percentile,
                                   .load = load_percentile<kApprox>,
                                   .release = release_several};
template <bool kApprox>
constexpr AggregateKernel kKernel{.words = 1,
                                  .update = update_percentile<kApprox>,
                                  .merge = merge_percentile,
                                  .finish = finish_percentile,
                                  .save = save_percentile,
                                  .load = load_percentile<kApprox>,
                                  .release = release};

template <bool kApprox>
Status bind(const AggregateArguments& args, AggregateCall& out) {
  if (!args.type().is_numeric() && !args.type().is_decimal()) return args.mismatch(0, "needs a number");
  const Expr& second = *args.values[1];
  const bool several = second.op == Op::call && second.type.kind == TypeKind::array;
  for (ExprPtr p : several ? second.args : std::vector{args.values[1]}) {
    while (p->op == Op::cast) p = p->args[0];
    if (p->type.is_decimal()) p = coerce(p, kDouble);
    double fraction = p->type.is_float() ? p->real : static_cast<double>(p->integer);
    if (p->op != Op::literal || p->null || !p->type.is_numeric() || !(fraction >= 0 && fraction <= 1))
      return sql_error(args.positions[1],
                       "the second argument of " + args.function + " is a number between 0 and 1, such as 0.95");
    (several ? out.fractions.emplace_back() : out.fraction) = fraction;
  }
  out.argument = args.type().is_decimal() ? coerce(args.values[0], kDouble) : args.values[0];
  out.kernel = several ? &kSeveral<kApprox> : &kKernel<kApprox>;
  out.type = several ? Type::collection_of(TypeKind::array, kDouble) : kDouble;
  return {};
}

}  // namespace

const AggregateFunction kPercentileAggregate{
    .name = "PERCENTILE",
    .arguments_min = 2,
    .arguments_max = 2,
    .bind = bind<false>,
    .usage = "PERCENTILE([DISTINCT] number, fraction)",
    .text =
        "Exact percentile, interpolated between neighbours: `PERCENTILE(x, 0.5)` is the median. Of an "
        "`ARRAY` of fractions, it gives an `ARRAY`. Flink also takes a frequency"};
const AggregateFunction kApproxPercentileAggregate{
    .name = "APPROX_PERCENTILE",
    .arguments_min = 2,
    .arguments_max = 2,
    .bind = bind<true>,
    .usage = "APPROX_PERCENTILE(number, fraction)",
    .text =
        "Percentile that is at most 1.1 % off, and never beyond the least or the largest value. It needs little "
        "memory, whatever the number of values. Not in Flink"};

}  // namespace weir::processor
