#include "base/util/hyper_log_log.h"
#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/keys/group_table.h"

/// APPROX_COUNT_DISTINCT: a pointer to a sketch.
namespace weir::processor {

namespace {

template <class F>
void change(const AggregateContext& context, uint64_t* s, F&& f) {
  auto*& sketch = pointer<HyperLogLog>(s);
  if (!sketch) sketch = new HyperLogLog, *context.external_bytes += kObjectBytes;
  int64_t before = sketch->bytes();
  f(*sketch);
  *context.external_bytes += sketch->bytes() - before;
}

uint64_t hash_of(uint64_t word) { return GroupTable::hash_of(reinterpret_cast<const uint8_t*>(&word), 8); }
uint64_t hash_of(std::string_view s) { return GroupTable::hash_of(s); }

void update(const AggregateContext& context, const AggregateInput& in) {
  const Vector& v = *in.argument;
  in.each_value([&](uint64_t* s, size_t i) {
    uint64_t hash = v.type.is_string()  ? hash_of(v.strings[i])
                    : v.type.is_float() ? hash_of(distinct_word_of(v.reals[i]))
                                        : hash_of(static_cast<uint64_t>(v.ints[i]));
    change(context, s, [hash](HyperLogLog& sketch) { sketch.add(hash); });
  });
}

void merge(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (const auto* sketch = pointer<HyperLogLog>(from))
    change(context, into, [&](HyperLogLog& have) { have.merge(*sketch); });
}

void finish(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  const auto* sketch = pointer<HyperLogLog>(s);
  set_integer(out, row, sketch ? static_cast<int64_t>(sketch->estimate()) : 0);
}

void save(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  if (const auto* sketch = pointer<HyperLogLog>(s))
    sketch->save(out);
  else
    out.count(0);
}

void load(const AggregateContext& context, uint64_t* s, StateReader& in) {
  change(context, s, [&](HyperLogLog& sketch) { sketch.load(in); });
}

constexpr AggregateKernel kKernel{.words = 1,
                                  .update = update,
                                  .merge = merge,
                                  .finish = finish,
                                  .save = save,
                                  .load = load,
                                  .release = release_object<HyperLogLog>};

Status bind(const AggregateArguments& args, AggregateCall& out) {
  out.kernel = &kKernel, out.argument = args.values[0], out.type = kBigint;
  out.distinct = false;  // makes no difference
  return {};
}

}  // namespace

const AggregateFunction kApproxCountDistinctAggregate{
    .name = "APPROX_COUNT_DISTINCT",
    .bind = bind,
    .usage = "APPROX_COUNT_DISTINCT(x)",
    .text =
        "Estimated number of different values in at most 4 KiB for each group: exact up to 256 values, then with a "
        "standard error of 1.6 %. Flink supports it only for batch jobs"};

}  // namespace weir::processor
