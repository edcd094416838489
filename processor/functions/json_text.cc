#include "processor/functions/json_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

/// Calls f(key with its quotes, value) for each member of a valid object or array; the key is empty for an array.
template <class F>
void each_member(Text v, F&& f) {
  JsonReader in(v.substr(1), JsonReader::Rules::function);
  do {
    Text key;
    if (v[0] == '{') {
      key = in.raw_value();
      in.accept(':');
    }
    if (const Text item = in.raw_value(); !item.empty()) f(key, item);
  } while (in.accept(','));
}

void append_string(std::string& out, Text quoted) { JsonReader(quoted, JsonReader::Rules::function).string(&out); }

/// BigDecimal.toString() of a number with a fraction or an exponent.
void append_big_decimal(std::string& out, Text s) {
  bool negative = s[0] == '-';
  std::string digits;
  int64_t scale = 0;
  bool fraction = false;
  for (size_t i = negative; i < s.size(); ++i) {
    if (s[i] == '.') {
      fraction = true;
    } else if (is_digit(s[i])) {
      digits += s[i];
      scale += fraction;
    } else {
      int64_t exponent = 0;
      size_t from = i + 1 + (s[i + 1] == '+');
      std::from_chars(s.data() + from, s.data() + s.size(), exponent);
      scale -= std::clamp<int64_t>(exponent, INT32_MIN, INT32_MAX);
      break;
    }
  }
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
  if (negative && digits != "0") out += '-';
  int64_t size = static_cast<int64_t>(digits.size()), exponent = size - 1 - scale;
  if (scale >= 0 && exponent >= -6) {
    if (size <= scale) digits.insert(0, static_cast<size_t>(scale - size + 1), '0');
    if (scale > 0) digits.insert(digits.size() - static_cast<size_t>(scale), ".");
    out += digits;
    return;
  }
  out += digits[0];
  if (size > 1) out.append(".").append(digits, 1);
  if (exponent != 0) {
    out += exponent > 0 ? "E+" : "E";
    append_int(out, exponent);
  }
}

}  // namespace

std::optional<std::string_view> first_json_value(std::string_view text) {
  JsonReader in(text, JsonReader::Rules::function);
  const Text value = in.raw_value();
  if (value.empty()) return std::nullopt;
  // Text after the value is ignored, but a number ends with white space.
  bool number = value[0] == '-' || is_digit(value[0]);
  if (number && in.position() < text.size() && !is_blank(text[in.position()])) return std::nullopt;
  return value;
}

JsonKind json_kind(std::string_view v) {
  switch (v[0]) {
    case 'n':
      return JsonKind::null;
    case 't':
    case 'f':
      return JsonKind::boolean;
    case '"':
      return JsonKind::string;
    case '[':
      return JsonKind::array;
    case '{':
      return JsonKind::object;
    default:
      return JsonKind::number;
  }
}

void append_json_scalar(std::string& out, std::string_view v) {
  JsonKind kind = json_kind(v);
  if (kind == JsonKind::string)
    append_string(out, v);
  else if (kind == JsonKind::number && v.find_first_of(".eE") != Text::npos)
    append_big_decimal(out, v);
  else
    out += v == "-0" ? "0" : v;
}

void append_json(std::string& out, std::string_view v) {
  switch (json_kind(v)) {
    case JsonKind::array: {
      char before = '[';
      each_member(v, [&](Text, Text item) {
        out += std::exchange(before, ',');
        append_json(out, item);
      });
      out += before == '[' ? "[]" : "]";
      break;
    }
    case JsonKind::object: {
      std::map<std::string, Text> members;
      each_member(v, [&](Text key, Text item) {
        std::string name;
        append_string(name, key);
        members[name] = item;
      });
      char before = '{';
      for (const auto& [name, item] : members) {
        out += std::exchange(before, ',');
        append_json_string(out, name);
        out += ':';
        append_json(out, item);
      }
      out += members.empty() ? "{}" : "}";
      break;
    }
    case JsonKind::string: {
      std::string text;
      append_string(text, v);
      append_json_string(out, text);
      break;
    }
    default:
      append_json_scalar(out, v);
      break;
  }
}

std::string json_of(const Vector& values, size_t row) {
  std::string out;
  if (values.type.is_collection()) {
    append_json(out, values.strings[row]);
  } else if (values.type.is_float() && std::isfinite(values.reals[row])) {
    std::string real;
    append_double(real, values.reals[row]);  // FLOAT, too: 0.1 has become 0.10000000149011612
    append_json_scalar(out, real);
  } else {
    append_json_value(out, values, row, {.separator = 'T', .plain_decimals = true});
  }
  return out;
}

std::unique_ptr<JsonPath> JsonPath::compile(std::string_view s) {
  auto path = std::make_unique<JsonPath>();
  auto blanks = [&] {
    while (!s.empty() && is_blank(s[0])) s.remove_prefix(1);
  };
  blanks();
  for (Text mode : {"strict", "lax"}) {
    bool here = s.size() > mode.size() && is_blank(s[mode.size()]) &&
                std::equal(mode.begin(), mode.end(), s.begin(), [](char a, char b) { return a == (b | 32); });
    if (!here) continue;
    path->lax_ = mode == "lax";
    s.remove_prefix(mode.size());
    blanks();
    break;
  }
  while (!s.empty() && is_blank(s.back())) s.remove_suffix(1);
  if (s.empty()) return nullptr;
  bool name_next = s[0] != '$';  // "a.b" means "$.a.b"
  if (!name_next) s.remove_prefix(1);
  while (!s.empty()) {
    if (!name_next && s[0] == '.') {
      s.remove_prefix(1);
      name_next = true;
      if (s.empty()) return nullptr;
    }
    Step step{Step::Kind::name, {}, 0};
    if (s[0] == '[') {
      char quote = s.size() > 1 ? s[1] : '\0';
      bool quoted = quote == '\'' || quote == '"';
      size_t end = quoted ? s.find(quote, 2) : s.find(']');
      if (end == Text::npos || (quoted && s.substr(end + 1, 1) != "]")) return nullptr;
      Text inside = s.substr(quoted ? 2 : 1, end - (quoted ? 2 : 1));
      if (quoted) {
        step.name = inside;
      } else if (inside == "*") {
        step.kind = Step::Kind::all;
      } else {
        step.kind = Step::Kind::index;
        auto number = parse_int(inside);
        if (!number) return nullptr;
        step.index = *number;
      }
      s.remove_prefix(end + 1 + quoted);
    } else {
      if (!name_next) return nullptr;
      Text name = s.substr(0, s.find_first_of(".["));
      if (name.empty() || name.find_first_of(" ()?@,") != Text::npos) return nullptr;
      step.kind = name == "*" ? Step::Kind::all : Step::Kind::name;
      step.name = name;
      s.remove_prefix(name.size());
    }
    name_next = false;
    path->definite_ = path->definite_ && step.kind != Step::Kind::all;
    path->steps_.push_back(std::move(step));
  }
  return path;
}

/// Adds the matches below `value`; false if one of the steps before the first `*` leads nowhere.
bool JsonPath::find(std::string_view value, size_t k, std::vector<std::string_view>& out) const {
  if (k == steps_.size()) return out.push_back(value), true;
  const Step& step = steps_[k];
  JsonKind kind = json_kind(value);
  if (step.kind == Step::Kind::all) {
    if (kind != JsonKind::array && kind != JsonKind::object) return true;
    each_member(value, [&](Text, Text item) { find(item, k + 1, out); });
    return true;
  }
  if (kind != (step.kind == Step::Kind::name ? JsonKind::object : JsonKind::array)) return false;
  int64_t count = 0, wanted = step.index;
  if (wanted < 0) {
    each_member(value, [&](Text, Text) { ++count; });
    wanted += count;
    count = 0;
  }
  std::optional<Text> found;  // the last one, if a key is repeated
  std::string name;
  each_member(value, [&](Text key, Text item) {
    if (step.kind == Step::Kind::index) {
      if (count++ == wanted) found = item;
      return;
    }
    Text plain = key.substr(1, key.size() - 2);
    if (plain.find('\\') != Text::npos) {
      name.clear();
      append_string(name, key);
      plain = name;
    }
    if (plain == step.name) found = item;
  });
  return found && find(*found, k + 1, out);
}

std::optional<std::string_view> JsonPath::find(std::string_view value, std::string& buffer) const {
  std::vector<Text> found;
  if (!find(value, 0, found) && (definite_ || !lax_)) return std::nullopt;
  if (definite_) return found[0];
  buffer = "[";
  for (Text item : found) {
    if (buffer.size() > 1) buffer += ',';
    buffer += item;
  }
  buffer += ']';
  return buffer;
}

}  // namespace weir::processor
