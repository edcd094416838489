#include <deque>
#include <optional>
#include <string>

#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/typing/coercion.h"

/// Functions that exist only with OVER. ROW_NUMBER, RANK and DENSE_RANK count rows. LAG has a pointer to the last
/// values, as many as it looks back and one more; its states are merged in the order of the event time.
namespace weir::processor {

namespace {

using Value = std::optional<std::string>;  // the text, or the eight bytes of a number
using Values = std::deque<Value>;

int64_t bytes_of(const Value& v) { return static_cast<int64_t>(sizeof(Value) + (v ? v->size() : 0)); }

void push(const AggregateContext& context, uint64_t* s, Value v) {
  auto*& values = pointer<Values>(s);
  if (!values) values = new Values, *context.external_bytes += kObjectBytes;
  *context.external_bytes += bytes_of(v);
  values->push_back(std::move(v));
  if (values->size() <= static_cast<size_t>(context.call->offset) + 1) return;
  *context.external_bytes -= bytes_of(values->front());
  values->pop_front();
}

void update_lag(const AggregateContext& context, const AggregateInput& in) {
  const Vector& v = *in.argument;
  in.each_row([&](uint64_t* s, size_t i) {
    if (v.null[i]) return push(context, s, std::nullopt);
    if (v.type.is_string()) return push(context, s, std::string(v.strings[i]));
    const uint64_t word = v.type.is_float() ? word_of(v.reals[i]) : static_cast<uint64_t>(v.ints[i]);
    push(context, s, std::string(reinterpret_cast<const char*>(&word), sizeof word));
  });
}

void merge_lag(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (const auto* values = pointer<Values>(from))
    for (const Value& v : *values) push(context, into, v);
}

void finish_lag(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  const AggregateCall& call = *context.call;
  const auto* values = pointer<Values>(s);
  const auto offset = static_cast<size_t>(call.offset);
  if (!values || values->size() <= offset) {
    if (!call.otherwise) return;
    out.null[row] = 0;
    if (out.type.is_string())
      out.strings[row] = call.otherwise->text;
    else if (out.type.is_float())
      out.reals[row] = call.otherwise->real;
    else
      out.ints[row] = call.otherwise->integer;
    return;
  }
  const Value& v = (*values)[values->size() - 1 - offset];
  if (!v) return;
  out.null[row] = 0;
  if (out.type.is_string()) return void(out.strings[row] = *v);
  uint64_t word;
  std::memcpy(&word, v->data(), sizeof word);
  if (out.type.is_float())
    out.reals[row] = real_of(word);
  else
    out.ints[row] = static_cast<int64_t>(word);
}

void save_lag(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  const auto* values = pointer<Values>(s);
  out.count(values ? values->size() : 0);
  if (!values) return;
  for (const Value& v : *values) {
    out.u8(v.has_value());
    if (v) out.string(*v);
  }
}

void load_lag(const AggregateContext& context, uint64_t* s, StateReader& in) {
  for (uint64_t n = in.count(1); n > 0 && in.ok(); --n) {
    Value v;
    if (in.u8()) v = std::string(in.string());
    if (v && !context.call->type.is_string() && v->size() != sizeof(uint64_t)) return in.fail();
    push(context, s, std::move(v));
  }
}

void release_lag(const AggregateContext& context, uint64_t* s) {
  auto*& values = pointer<Values>(s);
  if (!values) return;
  for (const Value& v : *values) *context.external_bytes -= bytes_of(v);
  *context.external_bytes -= kObjectBytes;
  delete values;
  values = nullptr;
}

constexpr AggregateKernel kLag{.words = 1,
                               .update = update_lag,
                               .merge = merge_lag,
                               .finish = finish_lag,
                               .save = save_lag,
                               .load = load_lag,
                               .release = release_lag};

Status bind_number(const AggregateArguments&, AggregateCall& out) {
  out.kernel = &kCountKernel, out.type = kBigint;
  return {};
}

Status bind_lag(const AggregateArguments& args, AggregateCall& out) {
  const Type type = args.type();
  if (type.kind == TypeKind::null || type.kind == TypeKind::interval) return args.mismatch(0, "needs a value");
  out.kernel = &kLag, out.argument = args.values[0], out.type = type, out.offset = 1;
  if (args.values.size() > 1) {
    const Expr& offset = *args.values[1];
    if (offset.op != Op::literal || offset.null || !offset.type.is_integer() || offset.integer < 0)
      return sql_error(args.positions[1], "LAG looks back a constant number of rows, such as 1");
    out.offset = offset.integer;
  }
  if (args.values.size() < 3 || args.values[2]->type.kind == TypeKind::null) return {};
  TRY_ASSIGN(out.otherwise, assign_to(args.values[2], type, "the default of LAG", args.positions[2]));
  if (out.otherwise->op != Op::literal) return sql_error(args.positions[2], "the default of LAG is a constant");
  if (out.otherwise->null) out.otherwise = nullptr;
  return {};
}

}  // namespace

const AggregateFunction kRowNumberAggregate{
    .name = "ROW_NUMBER",
    .arguments_min = 0,
    .arguments_max = 0,
    .bind = bind_number,
    .usage = "ROW_NUMBER() OVER (…)",
    .text = "Number of the row in its partition, by event time, or by any order within a window",
    .only_over = true};
const AggregateFunction kRankAggregate{.name = "RANK",
                                       .arguments_min = 0,
                                       .arguments_max = 0,
                                       .bind = bind_number,
                                       .usage = "RANK() OVER (…)",
                                       .text =
                                           "The same, but within a window, equal rows have the number of the first of "
                                           "them, and by event time, that of the "
                                           "last. Flink has only ROW_NUMBER within a window",
                                       .only_over = true};
const AggregateFunction kDenseRankAggregate{.name = "DENSE_RANK",
                                            .arguments_min = 0,
                                            .arguments_max = 0,
                                            .bind = bind_number,
                                            .usage = "DENSE_RANK() OVER (…)",
                                            .text = "Like RANK, but within a window without gaps behind equal rows",
                                            .only_over = true};
const AggregateFunction kLagAggregate{
    .name = "LAG",
    .arguments_min = 1,
    .arguments_max = 3,
    .bind = bind_lag,
    .usage = "LAG(x [, n [, default]]) OVER (…)",
    .text = "The value n rows (default: 1) before this one; records of one event time see the same",
    .only_over = true};

}  // namespace weir::processor
