#include "processor/expr/collection.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "processor/expr/text.h"
#include "processor/formats/json/json_values.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"
#include "processor/functions/row_array.h"
#include "processor/typing/coercion.h"

/// Functions of ARRAY and MAP. Elements are compared and copied as JSON: equal values have equal texts.
namespace weir::processor {

namespace {

using Text = std::string_view;

std::vector<Text> elements_of(Text collection) {
  std::vector<Text> out;
  for (Elements e(collection); e.next();) out.push_back(e.value());
  return out;
}

Text array_of(Row& row, const std::vector<Text>& elements) {
  std::string& out = row.buffer();
  out += '[';
  for (Text e : elements) (out += out.size() > 1 ? "," : "") += e;
  return row.keep(out += ']');
}

void append_element_json(std::string& out, const Vector& v, size_t i) {
  if (v.null[i])
    out += "null";
  else
    append_json_value(out, v, i, {});
}

Text without_repeated_keys(Row& row, Text map);

/// ARRAY[a, b] and MAP[key, a, key, b]
template <bool kMap>
void make_collection(FunctionCall& c) {
  Row row(c);
  c.rows.each([&](size_t i) {
    std::string& out = row.buffer();
    out += kMap ? '{' : '[';
    bool has_keys = true;
    for (size_t k = 0; k < c.in.size(); ++k) {
      if (k > 0) out += kMap && k % 2 == 1 ? ':' : ',';
      if (kMap && k % 2 == 0 && c.in[k]->null[i]) has_keys = false, row.index = i, row.fail("a key of a MAP is NULL");
      append_element_json(out, *c.in[k], i);
    }
    out += kMap ? '}' : ']';
    c.out.null[i] = 0;
    c.out.strings[i] = row.keep(out);
    if (kMap && has_keys) c.out.strings[i] = without_repeated_keys(row, c.out.strings[i]);
  });
}

template <bool kMap>
Result<ExprPtr> bind_collection(CallSite& site) {
  if (kMap && site.args.size() % 2 != 0) return sql_error(site.at, "MAP[…] takes pairs: MAP['a', 1, 'b', 2]");
  std::vector<size_t> keys, values;
  for (size_t k = 0; k < site.args.size(); ++k) (kMap && k % 2 == 0 ? keys : values).push_back(k);
  for (size_t k : keys)
    if (!site.args[k]->type.is_text()) return sql_error(site.args_at[k], "the keys of a MAP are STRING, as in JSON");
  if (!kMap && site.args[0]->op == Op::row) return make_row_array(site);
  TRY_ASSIGN(Type type, unify(site.args, values, site.at, site.dialect));
  if (type.kind == TypeKind::row || type.is_collection())
    return sql_error(site.at, site.name + "[…] takes no " + type_name(type) + " yet");
  return make_call(*find_function(site.name), Type::collection_of(kMap ? TypeKind::map : TypeKind::array, type),
                   std::move(site.args));
}

int64_t cardinality(Text collection) { return static_cast<int64_t>(elements_of(collection).size()); }

/// ELEMENT(array) is an element by its position, like array[1].
Result<ExprPtr> bind_element(CallSite& site) {
  const Type type = site.args[0]->type.element_type();
  return make_call(*find_function("ELEMENT"), type, std::move(site.args));
}
void element(FunctionCall& c) {
  Row row(c);
  c.rows.each([&](size_t i) {
    c.out.null[i] = 1;
    if (c.in[0]->null[i]) return;
    const std::vector<Text> all = elements_of(c.in[0]->strings[i]);
    row.index = i;
    if (all.size() > 1) return row.fail("ELEMENT needs an ARRAY with one element, found " + std::to_string(all.size()));
    if (all.size() == 1) store_element(all[0], c.out, i, c.context.arena);
  });
}

/// Gives the second argument and the first one's elements one type.
Result<ExprPtr> bind_with_element(CallSite& site) {
  const Type element = site.args[0]->type.element_type();
  const Type value = site.args[1]->type;
  auto type = result_type(element, value, site.dialect);
  if (!type) return type_mismatch(site.args_at[1], "look in " + type_name(site.args[0]->type) + " for", element, value);
  // Literals are INT and DECIMAL, whatever the width of the elements.
  if (element.is_float() || (element.is_integer() && (value.is_integer() || site.dialect == Dialect::v0_1)))
    type = element;
  site.args[0] = coerce(site.args[0], Type::collection_of(site.args[0]->type.kind, *type));
  site.args[1] = coerce(site.args[1], *type);
  const Function& f = *find_function(site.name);
  const Type result = f.result.kind == TypeKind::null ? site.args[0]->type : f.result;
  return make_call(f, result, std::move(site.args));
}

/// Gives all collections one type.
Result<ExprPtr> bind_alike(CallSite& site) {
  std::vector<size_t> all(site.args.size());
  std::iota(all.begin(), all.end(), size_t{0});
  TRY_ASSIGN(const Type result, unify(site.args, all, site.at, site.dialect));
  return make_call(*find_function(site.name), result, std::move(site.args));
}

/// The position of an element, 0 if it is not there.
int64_t find_element(Text array, const Vector& wanted, size_t i, std::string& json) {
  json.clear();
  append_element_json(json, wanted, i);
  int64_t position = 0;
  for (Elements e(array); e.next();)
    if (++position; e.value() == json) return position;
  return 0;
}
void array_contains(FunctionCall& c) {
  std::string json;
  c.rows.each([&](size_t i) {
    c.out.null[i] = c.in[0]->null[i];
    if (!c.out.null[i]) c.out.ints[i] = find_element(c.in[0]->strings[i], *c.in[1], i, json) > 0;
  });
}
void array_position(FunctionCall& c) {
  std::string json;
  c.rows.each([&](size_t i) {
    c.out.null[i] = c.in[0]->null[i] || c.in[1]->null[i];
    if (!c.out.null[i]) c.out.ints[i] = find_element(c.in[0]->strings[i], *c.in[1], i, json);
  });
}

/// Sets the result of each row whose array is not NULL. The second argument comes as JSON.
template <class F>
void change_array(FunctionCall& c, F&& f) {
  Row row(c);
  std::string json;
  c.rows.each([&](size_t i) {
    c.out.null[i] = c.in[0]->null[i];
    if (c.out.null[i]) return;
    json.clear();
    append_element_json(json, *c.in[1], i);
    std::vector<Text> all = elements_of(c.in[0]->strings[i]);
    f(all, Text(json));
    c.out.strings[i] = array_of(row, all);
  });
}
void array_append(FunctionCall& c) {
  change_array(c, [](std::vector<Text>& all, Text json) { all.push_back(json); });
}
void array_prepend(FunctionCall& c) {
  change_array(c, [](std::vector<Text>& all, Text json) { all.insert(all.begin(), json); });
}
void array_remove(FunctionCall& c) {
  change_array(c, [](std::vector<Text>& all, Text json) { std::erase(all, json); });
}

bool contains(const std::vector<Text>& all, Text element) {
  return std::find(all.begin(), all.end(), element) != all.end();
}

std::vector<Text> distinct(const std::vector<Text>& all) {
  std::vector<Text> out;
  std::set<Text> seen;
  for (Text e : all)
    if (seen.insert(e).second) out.push_back(e);
  return out;
}

Text array_distinct(Row& row, Text array) { return array_of(row, distinct(elements_of(array))); }

Text array_union(Row& row, Text a, Text b) {
  std::vector<Text> all = elements_of(a), more = elements_of(b);
  all.insert(all.end(), more.begin(), more.end());
  return array_of(row, distinct(all));
}

/// The elements of `a` that are in `b`, or that are not, each once.
template <bool kIn>
Text array_filter(Row& row, Text a, Text b) {
  std::vector<Text> all = distinct(elements_of(a)), others = elements_of(b);
  std::ranges::sort(others);
  std::erase_if(all, [&](Text e) { return std::ranges::binary_search(others, e) != kIn; });
  return array_of(row, all);
}

/// Joins any number of collections; NULL if one of them is.
template <class F>
void put_together(FunctionCall& c, F&& f) {
  Row row(c);
  c.rows.each([&](size_t i) {
    c.out.null[i] = std::any_of(c.in.begin(), c.in.end(), [&](const Vector* v) { return v->null[i] != 0; });
    if (!c.out.null[i]) c.out.strings[i] = f(row, i);
  });
}

void array_concat(FunctionCall& c) {
  put_together(c, [&](Row& row, size_t i) {
    std::vector<Text> all;
    for (const Vector* v : c.in)
      for (Elements e(v->strings[i]); e.next();) all.push_back(e.value());
    return array_of(row, all);
  });
}

using Pairs = std::vector<std::pair<Text, Text>>;  // of JSON

/// Of a repeated key, the last value counts.
Text map_of(Row& row, const Pairs& pairs) {
  std::string& out = row.buffer();
  out += '{';
  std::map<Text, size_t> last;
  for (size_t p = 0; p < pairs.size(); ++p) last[pairs[p].first] = p;
  for (size_t p = 0; p < pairs.size(); ++p) {
    if (last[pairs[p].first] != p) continue;
    if (out.size() > 1) out += ',';
    out.append(pairs[p].first).append(":").append(pairs[p].second);
  }
  return row.keep(out += '}');
}

Text without_repeated_keys(Row& row, Text map) {
  Pairs pairs;
  for (Elements e(map); e.next();) pairs.emplace_back(e.key(), e.value());
  return map_of(row, pairs);
}

void map_union(FunctionCall& c) {
  put_together(c, [&](Row& row, size_t i) {
    Pairs pairs;
    for (const Vector* v : c.in)
      for (Elements e(v->strings[i]); e.next();) pairs.emplace_back(e.key(), e.value());
    return map_of(row, pairs);
  });
}

Text map_from_arrays(Row& row, Text keys, Text values) {
  const std::vector<Text> names = elements_of(keys), all = elements_of(values);
  if (names.size() != all.size() || contains(names, "null"))
    return row.fail("MAP_FROM_ARRAYS needs a key for each value"), Text{};
  Pairs pairs;
  for (size_t k = 0; k < names.size(); ++k) pairs.emplace_back(names[k], all[k]);
  return map_of(row, pairs);
}

/// The positions [from, to], counted from 1, or from the end if they are negative.
Text array_slice(Row& row, Text array, int64_t from, std::optional<int64_t> to) {
  const std::vector<Text> all = elements_of(array);
  const auto size = static_cast<int64_t>(all.size());
  if (to == -size - 1) to = 0;  // which Flink takes for 1, however it is written
  auto position = [&](int64_t p) { return p < 0 ? size + p + 1 : std::max<int64_t>(p, 1); };
  const int64_t first = std::max<int64_t>(position(from), 1), last = std::min(position(to.value_or(size)), size);
  if (first > last || first > size) return "[]";
  return array_of(row, {all.begin() + first - 1, all.begin() + last});
}

/// The elements of an array as values, to compare them.
class Values {
 public:
  Values(Text array, Type type) : json_(elements_of(array)), values_(type, std::max<size_t>(json_.size(), 1)) {
    for (size_t i = 0; i < json_.size(); ++i) store_element(json_[i], values_, i, arena_);
  }
  /// The indexes of the elements that are not NULL, in ascending order.
  std::vector<size_t> sorted(bool nan_last = false) const {
    std::vector<size_t> out;
    for (size_t i = 0; i < json_.size(); ++i)
      if (!values_.null[i]) out.push_back(i);
    std::stable_sort(out.begin(), out.end(), [&](size_t a, size_t b) {
      if (values_.type.is_string()) return values_.strings[a] < values_.strings[b];
      if (values_.type.is_float() && nan_last) return sorts_before(values_.reals[a], values_.reals[b]);
      return values_.type.is_float() ? values_.reals[a] < values_.reals[b] : values_.ints[a] < values_.ints[b];
    });
    return out;
  }
  const std::vector<Text>& json() const { return json_; }

 private:
  Arena arena_;
  std::vector<Text> json_;
  Vector values_;
};

Text array_sort(Row& row, Text array, std::optional<int64_t> ascending, std::optional<int64_t> nulls_first) {
  const Values values(array, row.type(0).element_type());
  std::vector<size_t> order = values.sorted(true);
  const bool up = ascending.value_or(1) != 0;
  if (!up) std::reverse(order.begin(), order.end());
  std::vector<Text> out;
  for (size_t i : order) out.push_back(values.json()[i]);
  const size_t nulls = values.json().size() - out.size();
  out.insert(nulls_first.value_or(up) ? out.begin() : out.end(), nulls, "null");
  return array_of(row, out);
}

template <bool kMaximum>
void array_extreme(FunctionCall& c) {
  c.rows.each([&](size_t i) {
    c.out.null[i] = 1;
    if (c.in[0]->null[i]) return;
    const Values values(c.in[0]->strings[i], c.out.type);
    const std::vector<size_t> order = values.sorted();
    if (!order.empty())
      store_element(values.json()[kMaximum ? order.back() : order.front()], c.out, i, c.context.arena);
  });
}
Result<ExprPtr> bind_extreme(CallSite& site) {
  const Type type = site.args[0]->type.element_type();
  return make_call(*find_function(site.name), type, std::move(site.args));
}
Status check_sortable(const CallSite& site) {
  const Type type = site.args[0]->type.element_type();
  if (type.kind != TypeKind::row && !type.is_collection()) return {};
  return sql_error(site.args_at[0], site.name + " cannot compare the elements of " + type_name(site.args[0]->type));
}

Text array_reverse(Row& row, Text array) {
  std::vector<Text> all = elements_of(array);
  std::reverse(all.begin(), all.end());
  return array_of(row, all);
}

Text array_join(Row& row, Text array, Text separator, std::optional<Text> of_null) {
  Arena arena;
  Vector text(kString, 1);
  std::string& out = row.buffer();
  bool first = true;
  for (Text e : elements_of(array)) {
    store_element(e, text, 0, arena);
    if (text.null[0] && !of_null) continue;
    if (!std::exchange(first, false)) append_repeated(out, separator);
    append_repeated(out, text.null[0] ? *of_null : text.strings[0]);
  }
  return row.keep(out);
}

Text map_values(Row& row, Text map) { return array_of(row, elements_of(map)); }
Text map_keys(Row& row, Text map) {
  std::vector<Text> keys;
  for (Elements e(map); e.next();) keys.push_back(e.key());
  return array_of(row, keys);
}

Text split(Row& row, Text text, Text separator) {
  if (text.empty()) return "[]";
  std::string& out = row.buffer();
  auto add = [&](Text part) {
    out += out.empty() ? '[' : ',';
    append_json_string(out, part);
  };
  if (separator.empty()) {
    while (!text.empty()) {
      size_t n = 1;
      while (n < text.size() && (static_cast<uint8_t>(text[n]) & 0xC0) == 0x80) ++n;
      add(text.substr(0, n));
      text.remove_prefix(n);
    }
  } else {
    for (size_t at; (at = find_text(text, separator)) != Text::npos; text.remove_prefix(at + separator.size()))
      add(text.substr(0, at));
    add(text);
  }
  return row.keep(out.empty() ? "[]" : out += ']');
}

constexpr Type kStrings{TypeKind::array, 0, 0, TypeKind::string};

}  // namespace

const std::vector<Function>& collection_functions() {
  static const std::vector<Function> rows = {
      {.name = "ARRAY",
       .parameters = "ANY, …",
       .eval = make_collection<false>,
       .bind = bind_collection<false>,
       .text = "An array of values of one type.",
       .examples = {{"ARRAY_JOIN(ARRAY['a', 'b'], ' ')", "a b"}},
       .usage = "ARRAY[ANY, …]"},
      {.name = "MAP",
       .parameters = "ANY, …",
       .eval = make_collection<true>,
       .bind = bind_collection<true>,
       .text = "A map of keys and values.",
       .examples = {{"MAP['a', 1, 'b', 2]['b']", "2"}},
       .usage = "MAP[STRING, ANY, …]"},
      {.name = "CARDINALITY",
       .parameters = "COLLECTION",
       .result = kInt,
       .eval = each_row<cardinality>,
       .text = "Number of elements.",
       .examples = {{"CARDINALITY(ARRAY[5, 6, 7])", "3"}}},
      {.name = "ELEMENT",
       .parameters = "ARRAY",
       .eval = element,
       .bind = bind_element,
       .text = "The only element of an array; NULL if it is empty. Fails the job if there are more.",
       .examples = {{"ELEMENT(ARRAY[5])", "5"}}},
      {.name = "ARRAY_CONTAINS",
       .parameters = "ARRAY, ANY",
       .result = kBoolean,
       .eval = array_contains,
       .bind = bind_with_element,
       .text = "Whether a value, which may be NULL, is in the array.",
       .examples = {{"ARRAY_CONTAINS(ARRAY['a', 'b'], 'b')", "TRUE"}}},
      {.name = "ARRAY_POSITION",
       .parameters = "ARRAY, ANY",
       .result = kInt,
       .eval = array_position,
       .bind = bind_with_element,
       .text = "The position of a value in the array, counted from 1; 0 if it is not there.",
       .examples = {{"ARRAY_POSITION(ARRAY['a', 'b'], 'b')", "2"}}},
      {.name = "ARRAY_DISTINCT",
       .parameters = "ARRAY",
       .eval = each_row<array_distinct>,
       .text = "The array without repeated elements.",
       .examples = {{"CARDINALITY(ARRAY_DISTINCT(ARRAY[1, 2, 1]))", "2"}}},
      {.name = "ARRAY_REVERSE",
       .parameters = "ARRAY",
       .eval = each_row<array_reverse>,
       .text = "The array from the end to the beginning.",
       .examples = {{"ARRAY_REVERSE(ARRAY[1, 2, 3])[1]", "3"}}},
      {.name = "ARRAY_APPEND",
       .parameters = "ARRAY, ANY",
       .eval = array_append,
       .bind = bind_with_element,
       .text = "The array with one more element at its end.",
       .examples = {{"ARRAY_JOIN(ARRAY_APPEND(ARRAY['a'], 'b'), ' ')", "a b"}}},
      {.name = "ARRAY_PREPEND",
       .parameters = "ARRAY, ANY",
       .eval = array_prepend,
       .bind = bind_with_element,
       .text = "The array with one more element at its beginning.",
       .examples = {{"ARRAY_JOIN(ARRAY_PREPEND(ARRAY['a'], 'b'), ' ')", "b a"}}},
      {.name = "ARRAY_REMOVE",
       .parameters = "ARRAY, ANY",
       .eval = array_remove,
       .bind = bind_with_element,
       .text = "The array without the elements that equal a value, which may be NULL.",
       .examples = {{"ARRAY_JOIN(ARRAY_REMOVE(ARRAY['a', 'b', 'a'], 'a'), ' ')", "b"}}},
      {.name = "ARRAY_CONCAT",
       .parameters = "ARRAY, …",
       .eval = array_concat,
       .bind = bind_alike,
       .text = "The elements of all arrays.",
       .examples = {{"ARRAY_JOIN(ARRAY_CONCAT(ARRAY['a'], ARRAY['b', 'a']), ' ')", "a b a"}}},
      {.name = "ARRAY_UNION",
       .parameters = "ARRAY, ARRAY",
       .eval = each_row<array_union>,
       .bind = bind_alike,
       .text = "The elements of both arrays, each once.",
       .examples = {{"ARRAY_JOIN(ARRAY_UNION(ARRAY['a'], ARRAY['b', 'a']), ' ')", "a b"}}},
      {.name = "ARRAY_INTERSECT",
       .parameters = "ARRAY, ARRAY",
       .eval = each_row<array_filter<true>>,
       .bind = bind_alike,
       .text = "The elements of the first array that the second has, too, each once.",
       .examples = {{"ARRAY_JOIN(ARRAY_INTERSECT(ARRAY['a', 'b'], ARRAY['b', 'c']), ' ')", "b"}}},
      {.name = "ARRAY_EXCEPT",
       .parameters = "ARRAY, ARRAY",
       .eval = each_row<array_filter<false>>,
       .bind = bind_alike,
       .text = "The elements of the first array that the second lacks, each once.",
       .examples = {{"ARRAY_JOIN(ARRAY_EXCEPT(ARRAY['a', 'b'], ARRAY['b', 'c']), ' ')", "a"}}},
      {.name = "ARRAY_SLICE",
       .parameters = "ARRAY, INT [, INT]",
       .eval = each_row<array_slice>,
       .text = "The elements from one position to another, or to the end. Negative positions count from the end.",
       .examples = {{"ARRAY_JOIN(ARRAY_SLICE(ARRAY['a', 'b', 'c'], -2, 2), ' ')", "b"}}},
      {.name = "ARRAY_SORT",
       .parameters = "ARRAY [, BOOLEAN, BOOLEAN]",
       .eval = each_row<array_sort>,
       .check = check_sortable,
       .text = "The array in ascending order, or descending if the second argument is FALSE. NULLs come first in "
               "ascending order, unless the third argument says otherwise.",
       .examples = {{"ARRAY_SORT(ARRAY[10, 9, 11])[1]", "9"}}},
      {.name = "ARRAY_MAX",
       .parameters = "ARRAY",
       .eval = array_extreme<true>,
       .check = check_sortable,
       .bind = bind_extreme,
       .text = "The greatest element.",
       .examples = {{"ARRAY_MAX(ARRAY[9, 10])", "10"}}},
      {.name = "ARRAY_MIN",
       .parameters = "ARRAY",
       .eval = array_extreme<false>,
       .check = check_sortable,
       .bind = bind_extreme,
       .text = "The smallest element.",
       .examples = {{"ARRAY_MIN(ARRAY[9, 10])", "9"}}},
      {.name = "ARRAY_JOIN",
       .parameters = "ARRAY, STRING [, STRING]",
       .result = kString,
       .eval = each_row<array_join>,
       .check = [](const CallSite& site) -> Status {
         if (site.args[0]->type.element == TypeKind::string) return {};
         return sql_error(site.args_at[0], "ARRAY_JOIN needs an ARRAY<STRING>, found " + type_name(site.args[0]->type));
       },
       .text = "The texts of an array in one, with the separator between them. NULLs are left out, or replaced by the "
               "third argument.",
       .examples = {{"ARRAY_JOIN(ARRAY['a', 'b'], '-')", "a-b"}}},
      {.name = "MAP_KEYS",
       .parameters = "MAP",
       .result = kStrings,
       .eval = each_row<map_keys>,
       .text = "The keys of a map as an array.",
       .examples = {{"MAP_KEYS(MAP['a', 1])[1]", "a"}}},
      {.name = "MAP_VALUES",
       .parameters = "MAP",
       .eval = each_row<map_values>,
       .bind = [](CallSite& site) -> Result<ExprPtr> {
         Type type = Type::collection_of(TypeKind::array, site.args[0]->type.element_type());
         return make_call(*find_function("MAP_VALUES"), type, std::move(site.args));
       },
       .text = "The values of a map as an array.",
       .examples = {{"MAP_VALUES(MAP['a', 1])[1]", "1"}}},
      {.name = "MAP_UNION",
       .parameters = "MAP, …",
       .eval = map_union,
       .bind = bind_alike,
       .text = "All maps in one. If several have a key, the value of the last one counts.",
       .examples = {{"MAP_UNION(MAP['a', 1], MAP['a', 2])['a']", "2"}}},
      {.name = "MAP_FROM_ARRAYS",
       .parameters = "ARRAY, ARRAY",
       .eval = each_row<map_from_arrays>,
       .bind = [](CallSite& site) -> Result<ExprPtr> {
         if (site.args[0]->type.element != TypeKind::string)
           return sql_error(site.args_at[0], "the keys of a MAP are STRING, as in JSON");
         Type type = Type::collection_of(TypeKind::map, site.args[1]->type.element_type());
         return make_call(*find_function("MAP_FROM_ARRAYS"), type, std::move(site.args));
       },
       .text = "A map of the keys in the first array and the values in the second.",
       .examples = {{"MAP_FROM_ARRAYS(ARRAY['a', 'b'], ARRAY[1, 2])['b']", "2"}}},
      {.name = "SPLIT",
       .parameters = "STRING, STRING",
       .result = kStrings,
       .eval = each_row<split>,
       .text = "The parts of a text between separators; its characters if the separator is empty.",
       .examples = {{"SPLIT('a,b', ',')[2]", "b"}}},
  };
  return rows;
}

}  // namespace weir::processor
