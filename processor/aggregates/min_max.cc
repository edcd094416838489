#include <string>
#include <type_traits>

#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/aggregates/value_counts.h"

/// MIN and MAX: the value, and 1 if there is one; for texts a pointer to a string.
namespace weir::processor {

namespace {

template <bool kMaximum, class T>
bool replaces(const T& have, const T& next) {
  return kMaximum ? next > have : next < have;
}

template <bool kMaximum>
void update_integers(const AggregateContext&, const AggregateInput& in) {
  const int64_t* values = in.argument->ints.data();
  in.each_value([values](uint64_t* s, size_t i) {
    if (!s[1] || replaces<kMaximum>(static_cast<int64_t>(s[0]), values[i])) s[0] = static_cast<uint64_t>(values[i]);
    s[1] = 1;
  });
}

template <bool kMaximum>
void merge_integers(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  if (!from[1]) return;
  if (!into[1] || replaces<kMaximum>(static_cast<int64_t>(into[0]), static_cast<int64_t>(from[0]))) into[0] = from[0];
  into[1] = 1;
}

template <bool kMaximum>
void update_reals(const AggregateContext&, const AggregateInput& in) {
  const double* values = in.argument->reals.data();
  in.each_value([values](uint64_t* s, size_t i) {
    if (!s[1] || replaces<kMaximum>(real_of(s[0]), values[i])) s[0] = word_of(values[i]);
    s[1] = 1;
  });
}

template <bool kMaximum>
void merge_reals(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  if (!from[1]) return;
  if (!into[1] || replaces<kMaximum>(real_of(into[0]), real_of(from[0]))) into[0] = from[0];
  into[1] = 1;
}

template <bool kMaximum>
void take_text(const AggregateContext& context, uint64_t* s, std::string_view next) {
  auto*& have = pointer<std::string>(s);
  if (!have) {
    have = new std::string(next);
    *context.external_bytes += kObjectBytes + static_cast<int64_t>(next.size());
  } else if (replaces<kMaximum, std::string_view>(*have, next)) {
    *context.external_bytes += static_cast<int64_t>(next.size()) - static_cast<int64_t>(have->size());
    have->assign(next);
  }
}

template <bool kMaximum>
void update_texts(const AggregateContext& context, const AggregateInput& in) {
  const std::string_view* values = in.argument->strings.data();
  in.each_value([&, values](uint64_t* s, size_t i) { take_text<kMaximum>(context, s, values[i]); });
}

template <bool kMaximum>
void merge_texts(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (const auto* text = pointer<std::string>(from)) take_text<kMaximum>(context, into, *text);
}

void finish_text(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (const auto* text = pointer<std::string>(s)) out.null[row] = 0, out.strings[row] = *text;
}

void save_text(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  const auto* text = pointer<std::string>(s);
  out.u8(text != nullptr);
  if (text) out.string(*text);
}

void load_text(const AggregateContext& context, uint64_t* s, StateReader& in) {
  if (in.u8()) take_text<true>(context, s, in.string());
}

template <bool kMaximum, class T>
void finish_counts(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  const auto* counts = pointer<Counts<T>>(s);
  if (!counts || counts->empty()) return;
  const T& value = kMaximum ? counts->rbegin()->first : counts->begin()->first;
  if constexpr (std::is_same_v<T, std::string>)
    out.null[row] = 0, out.strings[row] = value;
  else if constexpr (std::is_same_v<T, double>)
    set_real(out, row, value);
  else
    set_integer(out, row, value);
}

template <bool kMaximum, class T>
constexpr AggregateKernel kOfChanges{.words = 1,
                                     .update = update_counts<T>,
                                     .merge = merge_counts<T, 1>,
                                     .finish = finish_counts<kMaximum, T>,
                                     .save = save_counts<T>,
                                     .load = load_counts<T>,
                                     .release = release_counts<T>,
                                     .take_back = merge_counts<T, -1>};

template <bool kMaximum>
constexpr AggregateKernel kOfIntegers{.words = 2,
                                      .update = update_integers<kMaximum>,
                                      .merge = merge_integers<kMaximum>,
                                      .finish = finish_value_and_count,
                                      .save = save_value_and_count,
                                      .load = load_value_and_count,
                                      .over_changes = &kOfChanges<kMaximum, int64_t>};
template <bool kMaximum>
constexpr AggregateKernel kOfReals{.words = 2,
                                   .update = update_reals<kMaximum>,
                                   .merge = merge_reals<kMaximum>,
                                   .finish = finish_value_and_count,
                                   .save = save_value_and_count,
                                   .load = load_value_and_count,
                                   .over_changes = &kOfChanges<kMaximum, double>};
template <bool kMaximum>
constexpr AggregateKernel kOfTexts{.words = 1,
                                   .update = update_texts<kMaximum>,
                                   .merge = merge_texts<kMaximum>,
                                   .finish = finish_text,
                                   .save = save_text,
                                   .load = load_text,
                                   .release = release_text,
                                   .over_changes = &kOfChanges<kMaximum, std::string>};

template <bool kMaximum>
Status bind_min_max(const AggregateArguments& args, AggregateCall& out) {
  Type t = args.type();
  if (t.kind == TypeKind::null || t.kind == TypeKind::interval)
    return sql_error(args.positions[0], args.function + " cannot compare " + type_name(t));
  out.argument = args.values[0], out.type = t;
  out.distinct = false;  // makes no difference
  out.kernel = t.is_string() ? &kOfTexts<kMaximum> : t.is_float() ? &kOfReals<kMaximum> : &kOfIntegers<kMaximum>;
  return {};
}

}  // namespace

const AggregateFunction kMinAggregate{.name = "MIN",
                                      .bind = bind_min_max<false>,
                                      .usage = "MIN(x)",
                                      .text = "Smallest value; texts are compared by bytes"};
const AggregateFunction kMaxAggregate{
    .name = "MAX", .bind = bind_min_max<true>, .usage = "MAX(x)", .text = "Largest value; texts are compared by bytes"};

}  // namespace weir::processor
