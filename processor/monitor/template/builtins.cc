#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/go_format.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {
namespace {

bool is_basic(const Value& v) { return !v.is(Value::Kind::none) && !v.is(Value::Kind::time) && v.depth() == 0; }

Result<bool> are_equal(const Value& a, const Value& b) {
  if (a.is(Value::Kind::none) || b.is(Value::Kind::none)) return a.kind() == b.kind();
  if (a.kind() != b.kind()) return call_error("incompatible types for comparison");
  if (a.is(Value::Kind::number)) return a.number() == b.number();
  if (a.is(Value::Kind::time)) return a.time().since(b.time()) == 0;
  if (!is_basic(a)) return call_error(fmt::format("non-comparable type {}", b.type()));
  return a.integer() == b.integer() && a.text() == b.text();
}

Result<bool> is_less(const Value& a, const Value& b) {
  if (is_basic(a) && is_basic(b) && a.kind() != b.kind()) return call_error("incompatible types for comparison");
  if (!is_basic(a) || !is_basic(b) || a.is(Value::Kind::boolean)) return call_error("invalid type for comparison");
  if (a.is(Value::Kind::number)) return a.number() < b.number();
  return a.is(Value::Kind::string) ? a.text() < b.text() : a.integer() < b.integer();
}

Result<bool> is_at_most(const Value& a, const Value& b) {
  TRY_ASSIGN(const bool less, is_less(a, b));
  return less ? Result<bool>(true) : are_equal(a, b);
}

/// As in Go, `gt` is the opposite of `le`, so it holds for NaN.
template <Result<bool> (*kHolds)(const Value&, const Value&), bool kWanted>
Result<Value> comparison(Expansion&, Arguments a) {
  TRY_ASSIGN(const bool holds, kHolds(a[0], a[1]));
  return Value::of_bool(holds == kWanted);
}

Result<Value> equals_any(Expansion&, Arguments a) {
  if (a.size() < 2) return call_error("missing argument for comparison");
  for (const Value& other : a.subspan(1)) {
    TRY_ASSIGN(const bool equal, are_equal(a[0], other));
    if (equal) return Value::of_bool(true);
  }
  return Value::of_bool(false);
}

bool is_sequence(const Value& v) { return v.is(Value::Kind::string) || v.is(Value::Kind::list); }
size_t length_of(const Value& v) { return v.text().size() + v.items().size(); }

Result<Value> length(Expansion&, Arguments a) {
  if (!is_sequence(a[0]) && !a[0].is(Value::Kind::map)) return call_error(fmt::format("len of type {}", a[0].type()));
  return Value::of_integer(static_cast<int64_t>(length_of(a[0])));
}

/// A position from 0 to the length.
Result<size_t> position_in(const Value& sequence, const Value& index) {
  if (!index.is(Value::Kind::integer))
    return call_error(fmt::format("cannot index slice/array with type {}", index.type()));
  if (static_cast<uint64_t>(index.integer()) > length_of(sequence))
    return call_error(fmt::format("index out of range: {}", index.integer()));
  return static_cast<size_t>(index.integer());
}

Result<Value> element(const Value& v, const Value& index) {
  if (v.is(Value::Kind::none)) return call_error("index of untyped nil");
  if (v.is(Value::Kind::map)) {
    if (index.type() != kString) return call_error(fmt::format("value has type {}; should be string", index.type()));
    return v.entry(index.text());
  }
  if (!is_sequence(v)) return call_error(fmt::format("can't index item of type {}", v.type()));
  TRY_ASSIGN(const size_t at, position_in(v, index));
  const bool list = v.is(Value::Kind::list);
  if (at == length_of(v)) return call_error(fmt::format("reflect: {} index out of range", list ? "slice" : "string"));
  return list ? v.items()[at] : Value::of_integer(static_cast<unsigned char>(v.text()[at]), "uint8");
}

Result<Value> nested_element(Expansion&, Arguments a) {
  Value v = a[0];
  for (const Value& index : a.subspan(1)) {
    TRY_ASSIGN(v, element(v, index));
  }
  return v;
}

Result<Value> sliced(Expansion&, Arguments a) {
  const Value& v = a[0];
  if (a.size() > 4) return call_error(fmt::format("too many slice indexes: {}", a.size() - 1));
  if (!is_sequence(v)) return call_error(fmt::format("can't slice item of type {}", v.type()));
  if (a.size() == 4 && v.is(Value::Kind::string)) return call_error("cannot 3-index slice a string");
  size_t at[] = {0, length_of(v), length_of(v)};
  for (size_t i = 1; i < a.size(); ++i) {
    TRY_ASSIGN(at[i - 1], position_in(v, a[i]));
  }
  for (size_t i = 0; i < 2; ++i)
    if (at[i] > at[i + 1]) return call_error(fmt::format("invalid slice index: {} > {}", at[i], at[i + 1]));
  if (v.is(Value::Kind::string)) return Value::of_text(v.text().substr(at[0], at[1] - at[0]), v.type());
  return Value::of_list(v.type(), std::vector<Value>(v.items().data() + at[0], v.items().data() + at[1]));
}

std::string html_quoted(std::string_view text) {
  constexpr std::string_view kSpecial("\"'&<>\0", 6);
  constexpr std::string_view kEntities[] = {"&#34;", "&#39;", "&amp;", "&lt;", "&gt;", "\uFFFD"};
  std::string out;
  for (const char& c : text) {
    const size_t special = kSpecial.find(c);
    out += special == std::string_view::npos ? std::string_view(&c, 1) : kEntities[special];
  }
  return out;
}

std::string js_quoted(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const uint32_t c = take_rune(text);
    if (c == '\\' || c == '\'' || c == '"') out += '\\';
    if (c == '<' || c == '>' || c == '&' || c == '=' || (c != 0x7F && !is_printable(c)))
      out += fmt::format("\\u{:04X}", c);
    else
      append_rune(out, c);
  }
  return out;
}

template <std::string (*kEscape)(std::string_view)>
Result<Value> escaping(Expansion&, Arguments a) {
  return Value::of_text(kEscape(a.size() == 1 ? printed(a[0]) : go_sprint(a)));
}

constexpr Function kBuiltins[] = {
    {"and", "aa*", nullptr},
    {"or", "aa*", nullptr},
    {"not", "a", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_bool(!a[0].truth()); }},
    {"eq", "aa*", equals_any},
    {"ne", "aa", comparison<are_equal, false>},
    {"lt", "aa", comparison<is_less, true>},
    {"ge", "aa", comparison<is_less, false>},
    {"le", "aa", comparison<is_at_most, true>},
    {"gt", "aa", comparison<is_at_most, false>},
    {"len", "a", length},
    {"index", "aa*", nested_element},
    {"slice", "aa*", sliced},
    {"print", "a*", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(go_sprint(a)); }},
    {"println", "a*", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(go_sprint(a, true)); }},
    {"printf", "sa*",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(go_sprintf(a[0].text(), a.subspan(1))); }},
    {"html", "a*", escaping<html_quoted>},
    {"js", "a*", escaping<js_quoted>},
    {"urlquery", "a*", escaping<query_escaped>},
};

}  // namespace

std::span<const Function> builtin_functions() { return kBuiltins; }

}  // namespace weir::processor::tmpl
