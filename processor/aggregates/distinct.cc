#include "processor/aggregates/distinct.h"

#include <algorithm>
#include <cmath>

#include "base/util/check.h"
#include "processor/aggregates/kernel.h"
#include "processor/keys/distinct_set.h"

namespace weir::processor {

namespace {

DistinctSet& set_of(const AggregateContext& context, uint64_t* s) {
  auto*& set = pointer<DistinctSet>(s);
  if (!set) set = new DistinctSet, *context.external_bytes += kObjectBytes;
  return *set;
}

void insert(const AggregateContext& context, DistinctSet& set, uint64_t value) {
  *context.external_bytes += set.insert(value);
}

/// Collects values and inserts them in blocks, so that the memory of a block's sets is loaded in parallel.
class Inserts {
 public:
  explicit Inserts(const AggregateContext& context) : context_(context) {}
  void add(uint64_t* s, uint64_t value) {
    sets_[n_] = &set_of(context_, s), values_[n_] = value;
    sets_[n_]->prefetch(value);
    if (++n_ == kBlock) flush();
  }
  void flush() {
    for (size_t i = 0; i < n_; ++i) insert(context_, *sets_[i], values_[i]);
    n_ = 0;
  }

 private:
  static constexpr size_t kBlock = 16;
  const AggregateContext& context_;
  DistinctSet* sets_[kBlock];
  uint64_t values_[kBlock];
  size_t n_ = 0;
};

void update_texts(const AggregateContext& context, const AggregateInput& in) {
  Inserts inserts(context);
  constexpr size_t kBlock = StringDictionary::kBlock;
  uint64_t* states[kBlock];
  std::string_view texts[kBlock];
  uint32_t ids[kBlock];
  size_t n = 0;
  auto flush = [&] {
    context.texts->ids_of(texts, n, ids);
    for (size_t i = 0; i < n; ++i) inserts.add(states[i], ids[i]);
    n = 0;
  };
  in.each_value([&](uint64_t* s, size_t i) {
    states[n] = s, texts[n] = in.argument->strings[i];
    if (++n == kBlock) flush();
  });
  flush();
  inserts.flush();
}

void update_distinct(const AggregateContext& context, const AggregateInput& in) {
  const Vector& v = *in.argument;
  if (v.type.is_string()) return update_texts(context, in);
  Inserts inserts(context);
  if (v.type.is_float())
    in.each_value([&](uint64_t* s, size_t i) { inserts.add(s, distinct_word_of(v.reals[i])); });
  else
    in.each_value([&](uint64_t* s, size_t i) { inserts.add(s, static_cast<uint64_t>(v.ints[i])); });
  inserts.flush();
}

void merge_distinct(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (const auto* set = pointer<DistinctSet>(from)) *context.external_bytes += set_of(context, into).merge(*set);
}

/// The values of the set in ascending order, NaN last.
Vector sorted(const AggregateContext& context, const DistinctSet& set) {
  Vector out(context.call->argument->type, set.size());
  size_t n = 0;
  if (out.type.is_string()) {
    set.each([&](uint64_t id) { out.strings[n++] = context.texts->text(static_cast<uint32_t>(id)); });
    std::sort(out.strings.begin(), out.strings.end());
  } else if (out.type.is_float()) {
    set.each([&](uint64_t v) { out.reals[n++] = real_of(v); });
    std::sort(out.reals.begin(), out.reals.end(),
              [](double a, double b) { return a < b || (std::isnan(b) && !std::isnan(a)); });
  } else {
    set.each([&](uint64_t v) { out.ints[n++] = static_cast<int64_t>(v); });
    std::sort(out.ints.begin(), out.ints.end());
  }
  return out;
}

void finish_distinct(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  const auto* set = pointer<DistinctSet>(s);
  const AggregateKernel& kernel = *context.call->kernel;
  if (&kernel == &kCountKernel) return set_integer(out, row, set ? static_cast<int64_t>(set->size()) : 0);
  CHECK(kernel.words <= kAggregateWordsMax, "state too large", kernel.words);
  uint64_t state[kAggregateWordsMax] = {};
  if (set) {
    Vector values = sorted(context, *set);
    std::vector<uint64_t*> states(set->size(), state);
    kernel.update(context, {&values, nullptr, states.data(), states.size(), 0, 0, 0});
  }
  kernel.finish(context, state, out, row);
  if (kernel.release) kernel.release(context, state);
}

void save_distinct(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  const auto* set = pointer<DistinctSet>(s);
  out.count(set ? set->size() : 0);
  if (set) set->each([&](uint64_t v) { out.u64(v); });
}

void load_distinct(const AggregateContext& context, uint64_t* s, StateReader& in) {
  bool text = context.call->argument->type.is_string();
  bool was_bitmap = true;
  uint32_t last = 0;
  for (uint64_t n = in.count(8); n > 0 && in.ok(); --n) {
    uint64_t v = in.u64();
    if (text && v >= context.texts->size()) return in.fail();
    insert(context, set_of(context, s), v);
    was_bitmap &= std::exchange(last, static_cast<uint32_t>(v)) <= static_cast<uint32_t>(v);
  }
  // It must not need more memory than before the checkpoint.
  if (auto* set = pointer<DistinctSet>(s); set && was_bitmap) *context.external_bytes += set->condense();
}

}  // namespace

constexpr AggregateKernel kDistinctKernel{.words = 1,
                                          .update = update_distinct,
                                          .merge = merge_distinct,
                                          .finish = finish_distinct,
                                          .save = save_distinct,
                                          .load = load_distinct,
                                          .release = release_object<DistinctSet>};

void mark_texts(const uint64_t* s, std::vector<uint8_t>& used) {
  if (const auto* set = pointer<DistinctSet>(s)) set->each([&](uint64_t id) { used[id] = 1; });
}

void renumber_texts(const AggregateContext& context, uint64_t* s, const std::vector<uint32_t>& new_id) {
  auto*& set = pointer<DistinctSet>(s);
  if (!set) return;
  DistinctSet next;
  set->each([&](uint64_t id) { next.insert(new_id[id]); });
  if (next.bytes() > set->bytes()) next.condense();
  *context.external_bytes += next.bytes() - set->bytes();
  *set = std::move(next);
}

void save_texts(const AggregateContext& context, const uint64_t* s, StateWriter& out) {
  const auto* set = pointer<DistinctSet>(s);
  out.count(set ? set->size() : 0);
  if (set) set->each([&](uint64_t id) { out.string(context.texts->text(static_cast<uint32_t>(id))); });
}

void load_texts(const AggregateContext& context, uint64_t* s, StateReader& in) {
  for (uint64_t n = in.count(1); n > 0 && in.ok(); --n) {
    std::string_view text = in.string();
    if (in.ok()) insert(context, set_of(context, s), context.texts->id_of(text));
  }
}

}  // namespace weir::processor
