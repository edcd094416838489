#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"
#include "processor/aggregates/text_list.h"
#include "processor/formats/json/json_values.h"
#include "processor/functions/json_text.h"
#include "processor/functions/registry.h"

/// LISTAGG, ARRAY_AGG and the aggregates that make JSON: a pointer to a list of texts.
namespace weir::processor {

namespace {

/// Calls f(list), which may also change the list's size by sorting it.
template <bool kDistinct, class F>
void change(const AggregateContext& context, uint64_t* s, F&& f) {
  auto*& list = pointer<TextList>(s);
  if (!list) list = new TextList(kDistinct), *context.external_bytes += kObjectBytes;
  *context.external_bytes -= list->bytes();
  f(*list);
  *context.external_bytes += list->bytes();
}

template <bool kDistinct>
void update(const AggregateContext& context, const AggregateInput& in) {
  in.each_value([&](uint64_t* s, size_t i) {
    change<kDistinct>(context, s,
                      [&](TextList& list) { list.add(in.lane, in.first_position + i, in.argument->strings[i]); });
  });
}

template <bool kDistinct>
void update_values(const AggregateContext& context, const AggregateInput& in) {
  const Vector& values = *in.argument;
  auto add = [&](uint64_t* s, size_t i) {
    const std::string json = values.null[i] ? "null" : json_of(values, i);
    change<kDistinct>(context, s, [&](TextList& list) { list.add(in.lane, in.first_position + i, json); });
  };
  if (context.call->keeps_null)
    in.each_row(add);
  else
    in.each_value(add);
}

/// Of JSON_OBJECTAGG, whose argument is an object with one member, or with none if its value is left out.
void update_members(const AggregateContext& context, const AggregateInput& in) {
  in.each_value([&](uint64_t* s, size_t i) {
    const std::string_view object = in.argument->strings[i];
    if (object.size() <= 2) return;
    change<false>(context, s, [&](TextList& list) {
      list.add(in.lane, in.first_position + i, object.substr(1, object.size() - 2));
    });
  });
}

/// Of ARRAY_AGG: the elements of an ARRAY (expr/collection.h), nulls included.
template <bool kDistinct>
void update_elements(const AggregateContext& context, const AggregateInput& in) {
  std::string json;
  in.each_row([&](uint64_t* s, size_t i) {
    json.clear();
    if (in.argument->null[i])
      json = "null";
    else
      append_json_value(json, *in.argument, i, {});
    change<kDistinct>(context, s, [&](TextList& list) { list.add(in.lane, in.first_position + i, json); });
  });
}

template <bool kDistinct>
void merge_texts(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  if (const auto* list = pointer<TextList>(from))
    change<kDistinct>(context, into, [&](TextList& have) { have.merge(*list); });
}

template <bool kDistinct>
void finish_text(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  if (!pointer<TextList>(s)) return;
  change<kDistinct>(context, const_cast<uint64_t*>(s), [&](TextList& list) {
    out.null[row] = 0, out.strings[row] = list.joined("", context.call->text, "");
  });
}

template <bool kDistinct>
void finish_array(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  out.null[row] = 0, out.strings[row] = "[]";
  if (!pointer<TextList>(s)) return;
  change<kDistinct>(context, const_cast<uint64_t*>(s),
                    [&](TextList& list) { out.strings[row] = list.joined("[", ",", "]"); });
}

void finish_object(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  out.null[row] = 0, out.strings[row] = "{}";
  if (!pointer<TextList>(s)) return;
  change<false>(context, const_cast<uint64_t*>(s), [&](TextList& list) { out.strings[row] = list.object(); });
}

template <bool kDistinct>
void finish_elements(const AggregateContext& context, const uint64_t* s, Vector& out, size_t row) {
  if (pointer<TextList>(s)) finish_array<kDistinct>(context, s, out, row);
}

template <bool kDistinct>
void save_texts(const AggregateContext& context, const uint64_t* s, StateWriter& out) {
  if (pointer<TextList>(s))
    change<kDistinct>(context, const_cast<uint64_t*>(s), [&](TextList& list) { list.save(out); });
  else
    out.count(0);
}

template <bool kDistinct>
void load_texts(const AggregateContext& context, uint64_t* s, StateReader& in) {
  if (uint64_t texts = in.count(10)) change<kDistinct>(context, s, [&](TextList& list) { list.load(in, texts); });
}

/// The aggregates differ in what they put on the list, and in how they write it.
template <bool kDistinct>
constexpr AggregateKernel of_list(decltype(AggregateKernel::update) update, decltype(AggregateKernel::finish) finish) {
  return {.words = 1,
          .order = RowOrder::arrival,
          .update = update,
          .merge = merge_texts<kDistinct>,
          .finish = finish,
          .save = save_texts<kDistinct>,
          .load = load_texts<kDistinct>,
          .release = release_object<TextList>};
}
template <bool kDistinct>
constexpr AggregateKernel kListAgg = of_list<kDistinct>(update<kDistinct>, finish_text<kDistinct>);
template <bool kDistinct>
constexpr AggregateKernel kJsonArrayAgg = of_list<kDistinct>(update_values<kDistinct>, finish_array<kDistinct>);
constexpr AggregateKernel kJsonObjectAgg = of_list<false>(update_members, finish_object);
template <bool kDistinct>
constexpr AggregateKernel kArrayAgg = of_list<kDistinct>(update_elements<kDistinct>, finish_elements<kDistinct>);

Status bind_elements(const AggregateArguments& args, AggregateCall& out) {
  const Type type = args.type();
  if (type.kind == TypeKind::null || type.kind == TypeKind::interval || type.is_collection())
    return args.mismatch(0, "takes no ARRAY, MAP or interval");
  out.argument = args.values[0], out.type = Type::collection_of(TypeKind::array, type);
  out.kernel = std::exchange(out.distinct, false) ? &kArrayAgg<true> : &kArrayAgg<false>;
  return {};
}

Status bind_list(const AggregateArguments& args, AggregateCall& out) {
  if (!args.type().is_text()) return args.mismatch(0, "needs a STRING");
  out.text = ",";
  if (args.values.size() == 2) {
    const Expr& separator = *args.values[1];
    if (separator.op != Op::literal || separator.null || !separator.type.is_text())
      return sql_error(args.positions[1], "the separator of LISTAGG is a 'text', such as ', '");
    out.text = separator.text;
  }
  out.argument = args.values[0], out.type = kString;
  // The list itself drops repeated texts, because it keeps their order.
  out.kernel = std::exchange(out.distinct, false) ? &kListAgg<true> : &kListAgg<false>;
  return {};
}

Status bind_array(const AggregateArguments& args, AggregateCall& out) {
  Type t = args.type();
  if (!t.is_numeric() && !t.is_decimal() && !t.is_text() && !t.is_boolean() && t.kind != TypeKind::timestamp)
    return args.mismatch(0, "needs a number, a STRING, a BOOLEAN or a TIMESTAMP");
  out.keeps_null = args.null_on_null;
  out.argument = args.values[0], out.type = kString;
  out.kernel = std::exchange(out.distinct, false) ? &kJsonArrayAgg<true> : &kJsonArrayAgg<false>;
  return {};
}

Status bind_object(const AggregateArguments& args, AggregateCall& out) {
  if (out.distinct) return sql_error(args.positions[0], "JSON_OBJECTAGG takes no DISTINCT");
  const ExprPtr on_null = make_string(args.null_on_null ? "NULL" : "ABSENT");
  CallSite member{args.dialect, "JSON_OBJECT", args.positions[0], {on_null, args.values[0], args.values[1]}, {}, {}};
  member.args_at = {args.positions[0], args.positions[0], args.positions[1]};
  TRY_ASSIGN(out.argument, bind_call(std::move(member)));
  out.type = kString, out.kernel = &kJsonObjectAgg;
  return {};
}

}  // namespace

const AggregateFunction kListAggAggregate{
    .name = "LISTAGG",
    .arguments_max = 2,
    .bind = bind_list,
    .usage = "LISTAGG([DISTINCT] text [, 'separator'])",
    .text = "The texts in one, with `,` or the separator between them, ordered by partition, then offset"};
const AggregateFunction kArrayAggAggregate{
    .name = "ARRAY_AGG",
    .bind = bind_elements,
    .usage = "ARRAY_AGG([DISTINCT] x)",
    .text = "The values as an `ARRAY`, nulls included, ordered by partition, then offset"};
const AggregateFunction kJsonObjectAggAggregate{
    .name = "JSON_OBJECTAGG",
    .arguments_min = 2,
    .arguments_max = 2,
    .bind = bind_object,
    .usage = "JSON_OBJECTAGG([KEY] text VALUE x [ABSENT ON NULL])",
    .text =
        "The keys and values as a JSON object, sorted by key. Of a repeated key the last value counts, where Flink's "
        "job fails"};
const AggregateFunction kJsonArrayAggAggregate{
    .name = "JSON_ARRAYAGG",
    .bind = bind_array,
    .usage = "JSON_ARRAYAGG([DISTINCT] x [NULL ON NULL])",
    .text =
        "The values as a JSON array, ordered by partition, then offset; nulls only with `NULL ON NULL`. Flink "
        "supports it only with TUMBLE"};

}  // namespace weir::processor
