#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "base/util/long_step.h"
#include "processor/aggregates/kernel.h"
#include "processor/aggregates/value_counts.h"

/// DISTINCT, and aggregates that cannot take rows back, over rows that change: computed from the values that are left.
namespace weir::processor {

namespace {

/// The values in ascending order, each once or as often as it is there.
template <class T>
Vector values_of(const AggregateContext& context, const Counts<T>& counts) {
  size_t size = 0;
  for (const auto& [value, times] : counts)
    if (times > 0) size += context.call->each_once ? 1 : static_cast<size_t>(times);
  Vector out(context.call->argument->type, size);
  size_t n = 0;
  for (const auto& [value, times] : counts) {
    stop_if_overdue();
    for (int64_t t = context.call->each_once ? std::min<int64_t>(times, 1) : times; t > 0; --t, ++n) {
      if constexpr (std::is_same_v<T, std::string>)
        out.strings[n] = value;
      else if constexpr (std::is_same_v<T, double>)
        out.reals[n] = value;
      else
        out.ints[n] = value;
    }
  }
  return out;
}

template <class T>
void finish(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  const AggregateKernel& kernel = *context.call->of_values;
  CHECK(kernel.words <= kAggregateWordsMax, "state too large", kernel.words);
  uint64_t state[kAggregateWordsMax] = {};
  if (const auto* counts = pointer<Counts<T>>(s)) {
    if (&kernel == &kCountKernel && context.call->each_once) return set_integer(out, row, std::ssize(*counts));
    const Vector values = values_of(context, *counts);
    std::vector<uint64_t*> states(values.null.size(), state);
    kernel.update(context, {&values, nullptr, states.data(), states.size(), 0, 0, 0});
  }
  kernel.finish(context, state, out, row);
  if (kernel.release) kernel.release(context, state);
}

template <class T>
constexpr AggregateKernel kOfValues{.words = 1,
                                    .update = update_counts<T>,
                                    .merge = merge_counts<T, 1>,
                                    .finish = finish<T>,
                                    .save = save_counts<T>,
                                    .load = load_counts<T>,
                                    .release = release_counts<T>,
                                    .take_back = merge_counts<T, -1>};

}  // namespace

bool follow_changes(AggregateCall& call) {
  if (!call.distinct && call.kernel->over_changes) call.kernel = call.kernel->over_changes;
  if (!call.distinct && call.kernel->take_back) return true;
  // Results that are texts would point into a state that is gone.
  const bool text = call.type.is_string() && !call.type.is_decimal();
  if (!call.argument || call.kernel->order == RowOrder::arrival || text) return false;
  const Type type = call.argument->type;
  call.of_values = call.kernel;
  call.each_once = std::exchange(call.distinct, false);
  call.kernel = type.is_string() ? &kOfValues<std::string> : type.is_float() ? &kOfValues<double> : &kOfValues<int64_t>;
  return true;
}

}  // namespace weir::processor
