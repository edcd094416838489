#include <algorithm>
#include <cmath>

#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/expr/decimal.h"
#include "processor/expr/text.h"
#include "processor/typing/coercion.h"

/// VAR_POP, VAR_SAMP, STDDEV_POP and STDDEV_SAMP: the number of values, their mean, and the sum of the squared
/// distances from it (m2). Welford's algorithm, as in Flink: values far from zero lose no precision.
namespace weir::processor {

namespace {

void update_variance(const AggregateContext&, const AggregateInput& in) {
  const Vector& v = *in.argument;
  bool real = v.type.is_float();
  in.each_value([&](uint64_t* s, size_t i) {
    double value = real ? v.reals[i] : static_cast<double>(v.ints[i]);
    double mean = real_of(s[1]), distance = value - mean;
    mean += distance / static_cast<double>(++s[0]);
    s[1] = word_of(mean);
    s[2] = word_of(real_of(s[2]) + distance * (value - mean));
  });
}

void merge_variance(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  if (!from[0]) return;
  if (!into[0]) {
    std::copy(from, from + 3, into);
    return;
  }
  auto a = static_cast<double>(into[0]), b = static_cast<double>(from[0]), n = a + b;
  double distance = real_of(from[1]) - real_of(into[1]);
  into[0] += from[0];
  into[1] = word_of(real_of(into[1]) + b / n * distance);
  into[2] = word_of(real_of(into[2]) + real_of(from[2]) + a * b / n * distance * distance);
}

/// Leaves the DECIMAL null if it cannot hold the value.
void set_rounded(Vector& out, size_t row, double value) {
  std::string text;
  append_double(text, value);
  std::optional<Int128> digits;
  if (parse_decimal(text, out.type, digits) && digits) put_decimal(out, row, *digits);
}

template <bool kSample, bool kRoot>
void finish_variance(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (s[0] < (kSample ? 2 : 1)) return;
  double variance = real_of(s[2]) / static_cast<double>(s[0] - (kSample ? 1 : 0));
  double v = kRoot ? std::sqrt(variance) : variance;
  if (out.type.is_decimal())
    set_rounded(out, row, v);
  else if (out.type.is_float())
    set_real(out, row, v);
  else if (out.type.kind == TypeKind::bigint)
    set_integer(out, row, saturating_int(v));
  else  // Java casts by way of INT
    set_integer(out, row, saturating_int(v, INT32_MIN, INT32_MAX));
}

void save_variance(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  out.count(s[0]);
  if (s[0]) out.u64(s[1]), out.u64(s[2]);
}

void load_variance(const AggregateContext&, uint64_t* s, StateReader& in) {
  s[0] = in.count(0);
  if (s[0]) s[1] = in.u64(), s[2] = in.u64();
}

template <bool kSample, bool kRoot>
constexpr AggregateKernel kKernel{.words = 3,
                                  .order = RowOrder::lanes,
                                  .update = update_variance,
                                  .merge = merge_variance,
                                  .finish = finish_variance<kSample, kRoot>,
                                  .save = save_variance,
                                  .load = load_variance};

template <bool kSample, bool kRoot>
Status bind(const AggregateArguments& args, AggregateCall& out) {
  if (!args.type().is_numeric() && !args.type().is_decimal()) return args.mismatch(0, "needs a number");
  out.kernel = &kKernel<kSample, kRoot>, out.argument = args.values[0], out.type = args.type();
  if (!out.type.is_decimal()) return {};
  out.argument = coerce(out.argument, kDouble);
  out.type = {TypeKind::decimal, kDecimalDigitsMax, std::max(out.type.scale, 6)};  // as AVG
  return {};
}

}  // namespace

const AggregateFunction kVarPopAggregate{
    .name = "VAR_POP",
    .bind = bind<false, false>,
    .usage = "VAR_POP([DISTINCT] number)",
    .text =
        "Variance in the type of the argument: `VAR_POP(CAST(i AS DOUBLE))` keeps the fraction. Of `DECIMAL`: with at "
        "least 6 decimal places, computed as `DOUBLE`"};
const AggregateFunction kVarSampAggregate{.name = "VAR_SAMP",
                                          .alias = "VARIANCE",
                                          .bind = bind<true, false>,
                                          .usage = "VAR_SAMP([DISTINCT] number), VARIANCE(…)",
                                          .text = "Variance of a sample; NULL for a single value"};
const AggregateFunction kStddevPopAggregate{.name = "STDDEV_POP",
                                            .bind = bind<false, true>,
                                            .usage = "STDDEV_POP([DISTINCT] number)",
                                            .text = "Standard deviation in the type of the argument"};
const AggregateFunction kStddevSampAggregate{.name = "STDDEV_SAMP",
                                             .alias = "STDDEV",
                                             .bind = bind<true, true>,
                                             .usage = "STDDEV_SAMP([DISTINCT] number), STDDEV(…)",
                                             .text = "Standard deviation of a sample; NULL for a single value"};

}  // namespace weir::processor
