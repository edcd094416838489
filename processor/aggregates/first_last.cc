#include <string>

#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"

/// FIRST_VALUE and LAST_VALUE: the value (for texts a pointer to a string), the lane of its row, and its position in
/// the lane plus 1; 0 if there is no value.
namespace weir::processor {

namespace {

template <bool kLast>
bool replaces(const uint64_t* s, int64_t lane, uint64_t position) {
  if (!s[2]) return true;
  auto have = static_cast<int64_t>(s[1]);
  if (lane != have) return kLast ? lane > have : lane < have;
  return kLast ? position + 1 > s[2] : position + 1 < s[2];
}

void set_position(uint64_t* s, int64_t lane, uint64_t position) {
  s[1] = static_cast<uint64_t>(lane), s[2] = position + 1;
}

template <bool kLast>
void update_numbers(const AggregateContext&, const AggregateInput& in) {
  const Vector& v = *in.argument;
  bool real = v.type.is_float();
  in.each_value([&](uint64_t* s, size_t i) {
    if (!replaces<kLast>(s, in.lane, in.first_position + i)) return;
    s[0] = real ? word_of(v.reals[i]) : static_cast<uint64_t>(v.ints[i]);
    set_position(s, in.lane, in.first_position + i);
  });
}

template <bool kLast>
void merge_numbers(const AggregateContext&, uint64_t* into, const uint64_t* from) {
  if (from[2] && replaces<kLast>(into, static_cast<int64_t>(from[1]), from[2] - 1)) std::copy(from, from + 3, into);
}

void finish_number(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (!s[2]) return;
  if (out.type.is_float())
    set_real(out, row, real_of(s[0]));
  else
    set_integer(out, row, static_cast<int64_t>(s[0]));
}

void save_number(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  out.count(s[2]);
  if (s[2]) out.u64(s[1]), out.u64(s[0]);
}

void load_number(const AggregateContext&, uint64_t* s, StateReader& in) {
  s[2] = in.count(0);
  if (s[2]) s[1] = in.u64(), s[0] = in.u64();
}

void set_text(const AggregateContext& context, uint64_t* s, std::string_view text) {
  auto*& have = pointer<std::string>(s);
  if (!have) have = new std::string, *context.external_bytes += kObjectBytes;
  *context.external_bytes += static_cast<int64_t>(text.size()) - static_cast<int64_t>(have->size());
  have->assign(text);
}

template <bool kLast>
void update_texts(const AggregateContext& context, const AggregateInput& in) {
  const std::string_view* values = in.argument->strings.data();
  in.each_value([&](uint64_t* s, size_t i) {
    if (!replaces<kLast>(s, in.lane, in.first_position + i)) return;
    set_text(context, s, values[i]);
    set_position(s, in.lane, in.first_position + i);
  });
}

template <bool kLast>
void merge_texts(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (!from[2] || !replaces<kLast>(into, static_cast<int64_t>(from[1]), from[2] - 1)) return;
  set_text(context, into, *pointer<std::string>(from));
  into[1] = from[1], into[2] = from[2];
}

void finish_text(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  if (s[2]) out.null[row] = 0, out.strings[row] = *pointer<std::string>(s);
}

void save_text(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  out.count(s[2]);
  if (s[2]) out.u64(s[1]), out.string(*pointer<std::string>(s));
}

void load_text(const AggregateContext& context, uint64_t* s, StateReader& in) {
  uint64_t position = in.count(0);
  if (!position) return;
  s[1] = in.u64(), s[2] = position;
  set_text(context, s, in.string());
}

template <bool kLast>
constexpr AggregateKernel kOfNumbers{.words = 3,
                                     .order = RowOrder::arrival,
                                     .update = update_numbers<kLast>,
                                     .merge = merge_numbers<kLast>,
                                     .finish = finish_number,
                                     .save = save_number,
                                     .load = load_number};
template <bool kLast>
constexpr AggregateKernel kOfTexts{.words = 3,
                                   .order = RowOrder::arrival,
                                   .update = update_texts<kLast>,
                                   .merge = merge_texts<kLast>,
                                   .finish = finish_text,
                                   .save = save_text,
                                   .load = load_text,
                                   .release = release_text};

template <bool kLast>
Status bind_first_last(const AggregateArguments& args, AggregateCall& out) {
  Type t = args.type();
  if (t.kind == TypeKind::null || t.kind == TypeKind::interval) return args.mismatch(0, "needs a value");
  out.argument = args.values[0], out.type = t;
  out.distinct = false;  // makes no difference
  out.kernel = t.is_string() ? &kOfTexts<kLast> : &kOfNumbers<kLast>;
  return {};
}

}  // namespace

const AggregateFunction kFirstValueAggregate{
    .name = "FIRST_VALUE",
    .bind = bind_first_last<false>,
    .usage = "FIRST_VALUE(x)",
    .text = "First value that is not null, ordered by partition, then offset. Flink supports it only with TUMBLE"};
const AggregateFunction kLastValueAggregate{
    .name = "LAST_VALUE",
    .bind = bind_first_last<true>,
    .usage = "LAST_VALUE(x)",
    .text = "Last value that is not null, ordered by partition, then offset. Flink supports it only with TUMBLE"};

}  // namespace weir::processor
