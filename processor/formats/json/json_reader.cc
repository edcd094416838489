#include "processor/formats/json/json_reader.h"

#include <array>
#include <unordered_map>
#include <vector>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "base/text/encoding.h"
#include "base/util/long_step.h"
#include "processor/expr/text.h"
#include "processor/formats/same_digits.h"

namespace weir::processor {

namespace {

constexpr int kDepthMax = 1000;  // Jackson's StreamReadConstraints

/// By JsonReader::Rules: the bytes of a string that need no closer look.
constexpr auto kPlainInString = [] {
  std::array<std::array<bool, 256>, 2> plain{};
  for (size_t c = ' '; c < 256; ++c) {
    plain[1][c] = c != '"' && c != '\\';
    plain[0][c] = plain[1][c] && c < 0x80;
  }
  return plain;
}();

bool high_surrogate(uint32_t c) { return c >= 0xD800 && c < 0xDC00; }
bool low_surrogate(uint32_t c) { return c >= 0xDC00 && c < 0xE000; }

/// Writes a number as Java writes a double, unless that would change its value.
void append_as_in_java(std::string& out, std::string_view fraction) {
  const size_t start = out.size();
  append_double(out, parse_double(fraction).value_or(0));
  if (!has_same_digits(fraction, std::string_view(out).substr(start))) out.erase(start).append(fraction);
}

}  // namespace

bool JsonReader::fail(const char* why) {
  problem_ = why;
  return false;
}

bool JsonReader::at_end() {
  next();
  return i_ >= s_.size();
}

bool JsonReader::name(std::string& out) {
  out.clear();
  return field_name(&out);
}

bool JsonReader::field_name(std::string* out) {
  if (next() != '"') return fail("a field needs a name in quotes");
  if (!string(out)) return false;
  return accept(':') || fail("a field needs a colon behind its name");
}

bool JsonReader::hex4(uint32_t& out) {
  if (s_.size() - i_ < 4) return false;
  out = 0;
  for (int k = 0; k < 4; ++k) {
    const int v = hex_digit(s_[i_++]);
    if (v < 0) return false;
    out = out << 4 | static_cast<uint32_t>(v);
  }
  return true;
}

/// Reads an escape after its backslash.
[[gnu::noinline]] bool JsonReader::escape(std::string* out) {
  static constexpr std::string_view kNames = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  char c = i_ < s_.size() ? s_[i_++] : '\0';
  if (size_t k = kNames.find(c); k != std::string_view::npos) {
    if (out) *out += kMeanings[k];
    return true;
  }
  uint32_t unit = 0;
  if (c != 'u' || !hex4(unit)) return fail("a string has an unknown escape");
  if (high_surrogate(unit) && s_.substr(i_, 2) == "\\u") {
    size_t second = i_;
    uint32_t low = 0;
    i_ += 2;
    if (!hex4(low)) return fail("a string has an unknown escape");
    if (low_surrogate(low))
      unit = 0x10000 + ((unit - 0xD800) << 10) + (low - 0xDC00);
    else
      i_ = second;  // the second escape is a separate character
  }
  // Java writes half a surrogate pair as a question mark.
  if (out) append_utf8(*out, high_surrogate(unit) || low_surrogate(unit) ? '?' : unit);
  return true;
}

bool JsonReader::string(std::string* out) {
  ++i_;
  const auto& plain = kPlainInString[static_cast<size_t>(rules_)];
  for (;;) {
    size_t end = i_;
    while (end < s_.size() && plain[static_cast<uint8_t>(s_[end])]) ++end;
    if (out && end > i_) out->append(s_.data() + i_, end - i_);
    i_ = end;
    if (i_ >= s_.size()) break;
    const char c = s_[i_];
    if (c == '"') return ++i_, true;
    if (c == '\\') {
      ++i_;
      if (!escape(out)) return false;
      continue;
    }
    if (rules_ == Rules::function) return fail("a string has a control character");
    size_t n = utf8_length(s_.substr(i_));
    if (n == 0) return fail("a string is not UTF-8");
    if (out) out->append(s_, i_, n);
    i_ += n;
  }
  return fail("it ends inside a string");
}

bool JsonReader::number(std::string_view& out, bool& real) {
  size_t from = i_;
  auto digits = [&] {
    size_t start = i_;
    while (i_ < s_.size() && is_digit(s_[i_])) ++i_;
    return i_ > start;
  };
  if (s_[i_] == '-') ++i_;
  bool zero = i_ < s_.size() && s_[i_] == '0';
  size_t start = i_;
  if (!digits() || (zero && i_ > start + 1)) return fail("a number is malformed");
  real = false;
  if (i_ < s_.size() && s_[i_] == '.') {
    ++i_, real = true;
    if (!digits()) return fail("a number is malformed");
  }
  if (i_ < s_.size() && (s_[i_] | 32) == 'e') {
    ++i_, real = true;
    if (i_ < s_.size() && (s_[i_] == '+' || s_[i_] == '-')) ++i_;
    if (!digits()) return fail("a number is malformed");
  }
  out = s_.substr(from, i_ - from);
  return true;
}

bool JsonReader::literal(std::string_view word) {
  if (s_.substr(i_, word.size()) != word) return fail("a value is malformed");
  i_ += word.size();
  auto letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || is_digit(c); };
  if (i_ < s_.size() && letter(s_[i_])) return fail("a value is malformed");
  return true;
}

bool JsonReader::value(Value& out, Numbers numbers) {
  numbers_ = numbers;
  out.text.clear();
  const char c = next();
  if (c == '"') {
    out.kind = Kind::string;
    return string(&out.text);
  }
  if (c == '{' || c == '[') {
    out.kind = c == '{' ? Kind::object : Kind::array;
    return walk(out.text, 1);
  }
  if (c == '-' || is_digit(c)) {
    std::string_view text;
    bool real = false;
    if (!number(text, real)) return false;
    out.kind = real ? Kind::real : Kind::integer;
    out.text = text;
    return true;
  }
  out.kind = c == 'n' ? Kind::null : Kind::boolean;
  out.text = c == 't' ? "true" : c == 'f' ? "false" : "null";
  return literal(out.text);
}

template <class F>
bool JsonReader::members(char close, int depth, F member) {
  if (depth >= kDepthMax && rules_ == Rules::record) return fail("it is nested too deeply");
  ++i_;
  if (accept(close)) return true;
  if (depth >= kDepthMax) return fail("it is nested too deeply");
  do {
    if (!member()) return false;
  } while (accept(','));
  return accept(close) || fail(close == ']' ? "an array needs `,` or `]`" : "an object needs `,` or `}`");
}

[[gnu::flatten]] bool JsonReader::skip(int depth) {
  if (rules_ == Rules::function) stop_if_overdue();
  const char c = next();
  if (c == '"') return string(nullptr);
  if (c == '{') return members('}', depth, [&] { return field_name(nullptr) && skip(depth + 1); });
  if (c == '[') return members(']', depth, [&] { return skip(depth + 1); });
  if (c != '-' && !is_digit(c)) return c == 't' ? literal("true") : c == 'f' ? literal("false") : literal("null");
  std::string_view text;
  bool real = false;
  return number(text, real);
}

bool JsonReader::walk(std::string& out, int depth) {
  const char c = next();
  if (c == '{') return walk_object(out, depth);
  if (c == '[') {
    out += '[';
    const bool read = members(']', depth, [&] {
      if (out.back() != '[') out += ',';
      return walk(out, depth + 1);
    });
    if (read) out += ']';
    return read;
  }
  if (c == '"') {
    std::string text;
    if (!string(&text)) return false;
    append_json_string(out, text);
    return true;
  }
  std::string_view text = c == 't' ? "true" : c == 'f' ? "false" : "null";
  bool real = false;
  if (c == '-' || is_digit(c) ? !number(text, real) : !literal(text)) return false;
  if (real && numbers_ == Numbers::as_in_java)
    append_as_in_java(out, text);
  else
    out += text == "-0" ? "0" : text;
  return true;
}

bool JsonReader::walk_object(std::string& out, int depth) {
  // If a name is repeated, its last value counts, at the position of the first.
  std::vector<std::pair<std::string, std::string>> fields;
  std::unordered_map<std::string, size_t> place;
  const auto field = [&] {
    std::string key, text;
    if (!name(key) || !walk(text, depth + 1)) return false;
    auto [it, first] = place.emplace(key, fields.size());
    if (first)
      fields.emplace_back(std::move(key), std::move(text));
    else
      fields[it->second].second = std::move(text);
    return true;
  };
  if (!members('}', depth, field)) return false;
  out += '{';
  for (size_t k = 0; k < fields.size(); ++k) {
    if (k) out += ',';
    append_json_string(out, fields[k].first);
    out += ':';
    out += fields[k].second;
  }
  out += '}';
  return true;
}

bool to_utf8(std::string_view text, std::string& out) {
  const auto is_zero = [&](size_t i) { return i < text.size() && text[i] == 0; };
  Encoding encoding = marked_encoding(text);
  if (encoding == Encoding::utf8 && is_zero(0)) encoding = is_zero(1) ? Encoding::utf32_be : Encoding::utf16_be;
  if (encoding == Encoding::utf8 && is_zero(1)) encoding = is_zero(2) ? Encoding::utf32_le : Encoding::utf16_le;
  if (encoding == Encoding::utf8 && !text.starts_with(kUtf8Mark)) return false;
  out.clear();
  append_as_utf8(out, text, encoding, '?');
  return true;
}

std::optional<JsonReader::Value> quoted_number(std::string_view text) {
  JsonReader inner(text);
  JsonReader::Value number;
  if (text.empty() || !is_digit(text.back()) || !inner.value(number) || !inner.at_end()) return std::nullopt;
  return number;
}

}  // namespace weir::processor
