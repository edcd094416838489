#include <re2/re2.h>
#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <map>
#include <memory>

#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/characters.h"
#include "base/text/json_text.h"
#include "base/text/url_text.h"
#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/go_format.h"
#include "processor/monitor/template/go_text.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {
namespace {

template <uint32_t (*kChange)(uint32_t)>
Result<Value> with_case(Expansion&, Arguments a) {
  std::string out;
  for (std::string_view rest = a[0].text(); !rest.empty();) append_rune(out, kChange(take_rune(rest)));
  return Value::of_text(std::move(out));
}

Result<Value> without_outer_space(Expansion&, Arguments a) {
  const std::string& text = a[0].text();
  size_t first = text.size(), end = text.size();
  for (std::string_view rest = text; !rest.empty();) {
    const size_t at = text.size() - rest.size();
    if (is_white_space(take_rune(rest))) continue;
    first = std::min(first, at);
    end = text.size() - rest.size();
  }
  return Value::of_text(text.substr(first, end - first));
}

Result<Value> joined(Expansion& expansion, Arguments a) {
  const std::vector<Value>& items = a[1].items();
  TRY(expansion.spend(items.size()));
  std::string out;
  for (size_t i = 0; i < items.size() && out.size() <= kValueBytesMax; ++i) {
    if (i > 0) out += a[0].text();
    out += items[i].text();
  }
  return Value::of_text(std::move(out));
}

/// A regular expression whose work counts as steps.
class CountedPattern {
 public:
  CountedPattern(Expansion& expansion, const std::string& pattern) : expansion_(expansion), re_(pattern, options()) {}

  Status check() {
    if (!re_.ok()) return call_error("error parsing regexp: " + re_.error());
    groups_.resize(static_cast<size_t>(re_.NumberOfCapturingGroups()) + 1);
    return expansion_.spend(100 + static_cast<size_t>(re_.ProgramSize()));
  }

  Result<bool> find(const std::string& text, size_t from) {
    TRY(expansion_.spend(groups_.size() + (text.size() - from) * static_cast<size_t>(re_.ProgramSize()) / 512));
    return re_.Match(text, from, text.size(), RE2::UNANCHORED, groups_.data(), static_cast<int>(groups_.size()));
  }

  std::string_view group(size_t i) const {
    return i < groups_.size() ? std::string_view(groups_[i].data(), groups_[i].size()) : std::string_view();
  }

  /// Appends `with`, where `$1`, `${1}` and `$name` stand for groups of the last match and `$$` for a dollar sign.
  Status substitute(std::string& out, std::string_view with) {
    TRY(expansion_.spend(with.size() / 4));
    for (size_t i = 0; i < with.size() && out.size() <= kValueBytesMax; ++i) {
      const size_t braces = with.substr(i).starts_with("${") ? 1 : 0, first = i + 1 + braces;
      size_t end = first;
      while (with[i] == '$' && end < with.size() &&
             (std::isalnum(static_cast<unsigned char>(with[end])) || with[end] == '_'))
        ++end;
      if (end > first && (braces == 0 || with.substr(end).starts_with('}'))) {
        out += group(group_number(with.substr(first, end - first)));
        i = end + braces - 1;
      } else {
        out += with[i];
        if (with.substr(i).starts_with("$$")) ++i;
      }
    }
    return {};
  }

 private:
  static RE2::Options options() {
    RE2::Options out;
    out.set_log_errors(false);
    out.set_max_mem(1 << 20);
    return out;
  }

  size_t group_number(std::string_view name) const {
    size_t number = SIZE_MAX;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ptr == name.data() + name.size()) return number;
    const auto named = re_.NamedCapturingGroups().find(std::string(name));
    return named == re_.NamedCapturingGroups().end() ? SIZE_MAX : static_cast<size_t>(named->second);
  }

  Expansion& expansion_;
  const RE2 re_;
  std::vector<re2::StringPiece> groups_;
};

Result<Value> has_match(Expansion& expansion, Arguments a) {
  CountedPattern pattern(expansion, a[0].text());
  TRY(pattern.check());
  TRY_ASSIGN(const bool found, pattern.find(a[1].text(), 0));
  return Value::of_bool(found);
}

Result<Value> with_matches_replaced(Expansion& expansion, Arguments a) {
  CountedPattern pattern(expansion, a[0].text());
  if (const Status valid = pattern.check(); valid.code() == ErrorCode::invalid_argument)
    return call_error(fmt::format("regexp: Compile(`{}`): {}", a[0].text(), valid.error().detail));
  const std::string& text = a[2].text();
  std::string out;
  size_t copied = 0;
  for (size_t from = 0; from <= text.size() && out.size() <= kValueBytesMax;) {
    TRY_ASSIGN(const bool found, pattern.find(text, from));
    if (!found) break;
    const auto first = static_cast<size_t>(pattern.group(0).data() - text.data());
    const size_t end = first + pattern.group(0).size();
    out.append(text, copied, first - copied);
    if (end > copied || first == 0) TRY(pattern.substitute(out, a[1].text()));  // not an empty one right after a match
    copied = end;
    from = end > from
               ? end
               : from + std::max<size_t>(1, from < text.size() ? utf8_length(std::string_view(text).substr(from)) : 0);
  }
  return Value::of_text(out.append(text, copied));
}

Result<Value> in_zone(Expansion& expansion, Arguments a) {
  TRY(expansion.spend(20));
  const std::optional<cctz::time_zone> zone = find_zone(a[0].text());
  if (!zone) return call_error("unknown time zone " + a[0].text());
  return Value::of_time({a[1].time().seconds, a[1].time().nanos, *zone});
}

Status append_as_json(std::string& out, const Value& v) {
  if (v.is(Value::Kind::number) && !std::isfinite(v.number()))
    return call_error("json: unsupported value: " + printed(v));
  if (v.depth() == 0) {
    out += v.is(Value::Kind::none)      ? "null"
           : v.is(Value::Kind::string)  ? json_text(v.text())
           : v.is(Value::Kind::time)    ? json_text(v.time().format("2006-01-02T15:04:05.999999999Z07:00"))
           : v.is(Value::Kind::integer) ? std::to_string(v.integer())
                                        : printed(v);
    return {};
  }
  const bool list = v.is(Value::Kind::list);
  out += list ? '[' : '{';
  for (size_t i = 0; i < v.items().size() && out.size() <= kValueBytesMax; ++i) {
    if (i > 0) out += ',';
    if (!list) {
      std::string name = v.names()[i];
      if (v.is(Value::Kind::record) && v.type() != kPair) name[0] = static_cast<char>(std::tolower(name[0]));
      out += json_text(name) + ":";
    }
    TRY(append_as_json(out, v.items()[i]));
  }
  out += list ? ']' : '}';
  return {};
}

Result<Value> as_json(Expansion&, Arguments a) {
  std::string out;
  TRY(append_as_json(out, a[0]));
  return Value::of_text(std::move(out));
}

/// With the alphabet for URLs.
Result<Value> base64_encoded(Expansion&, Arguments a) {
  std::string text = base64_of(a[0].text());
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return Value::of_text(std::move(text));
}

Result<Value> base64_decoded(Expansion&, Arguments a) {
  std::string text = a[0].text(), bytes;
  for (char& c : text) c = c == '-' ? '+' : c == '_' ? '/' : c;
  if (!decode_base64(text, bytes)) return call_error("illegal base64 data");
  return Value::of_text(std::move(bytes));
}

Result<Value> appended(Expansion&, Arguments a) {
  if (!a[0].is(Value::Kind::list)) return call_error(fmt::format("can't append to type {}", a[0].type()));
  std::vector<Value> items = a[0].items();
  items.insert(items.end(), a.begin() + 1, a.end());
  return Value::of_list(kAnyList, std::move(items));
}

constexpr Function kTextFunctions[] = {
    {"toUpper", "s", with_case<upper_case>},
    {"toLower", "s", with_case<lower_case>},
    {"trimSpace", "s", without_outer_space},
    {"join", "sl", joined},
    {"match", "ss", has_match},
    {"reReplaceAll", "sss", with_matches_replaced},
    {"safeHtml", "s", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(a[0].text(), kSafeHtml); }},
    {"safeUrl", "s", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(a[0].text(), kSafeUrl); }},
    {"urlQueryEscape", "s",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(query_escaped(a[0].text())); }},
    {"urlUnescape", "s",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(query_decode(a[0].text())); }},
    {"toJson", "a", as_json},
    {"base64encode", "s", base64_encoded},
    {"base64decode", "s", base64_decoded},
    {"stringSlice", "s*",
     [](Expansion&, Arguments a) -> Result<Value> {
       return Value::of_list(kStrings, {a.begin(), a.end()});
     }},
    {"list", "a*",
     [](Expansion&, Arguments a) -> Result<Value> {
       return Value::of_list(kAnyList, {a.begin(), a.end()});
     }},
    {"append", "aa*", appended},
    {"dict", "a*", [](Expansion&, Arguments a) { return any_map(a); }},
    {"date", "st",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(a[1].time().format(a[0].text())); }},
    {"tz", "st", in_zone},
    {"tmpl", "sa", [](Expansion& expansion, Arguments a) { return expansion.include(a[0].text(), a[1]); }},
};

}  // namespace

std::span<const Function> text_functions() { return kTextFunctions; }

Result<Value> any_map(Arguments names_and_values) {
  if (names_and_values.size() % 2 != 0) return call_error("dict requires an even number of arguments");
  std::map<std::string, Value> sorted;
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    if (!names_and_values[i].is(Value::Kind::string)) return call_error("dict keys must be strings");
    sorted[names_and_values[i].text()] = names_and_values[i + 1];
  }
  std::vector<std::string> names;
  std::vector<Value> items;
  for (const auto& [name, value] : sorted) {
    names.push_back(name);
    items.push_back(value);
  }
  return Value::of_map(kAnyMap, std::move(names), std::move(items));
}

}  // namespace weir::processor::tmpl
