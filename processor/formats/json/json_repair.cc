#include "processor/formats/json/json_repair.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/characters.h"
#include "base/text/hex.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"

namespace weir::processor {
namespace {

bool is_json_blank(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }

bool begins_with_hex(std::string_view text, size_t digits) {
  return text.size() >= digits && std::ranges::all_of(text.substr(0, digits), [](char c) { return hex_digit(c) >= 0; });
}

/// Copies a text from left to right, and repairs it on the way.
class JsonRepair {
 public:
  explicit JsonRepair(std::string_view text) : rest_(text) { out_.reserve(text.size()); }

  std::string run() {
    while (!rest_.empty()) {
      const char c = rest_[0];
      if (is_json_blank(c)) {
        copy(1);
      } else if (c == '"') {
        take_string();
      } else if (expects_value() && c != '{' && c != '[') {
        take_bare_value();
      } else {
        take_sign(c);
        if (open_.empty()) break;
      }
    }
    return std::move(out_.append(rest_));
  }

 private:
  void copy(size_t size) {
    out_ += rest_.substr(0, size);
    rest_.remove_prefix(size);
  }

  bool expects_value() const {
    return last_sign_ == ':' || (last_sign_ == '[' && rest_[0] != ']') || (last_sign_ == ',' && open_.back() == '[');
  }

  void take_sign(char c) {
    if (c == '{' || c == '[') open_ += c;
    if ((c == '}' || c == ']') && !open_.empty()) open_.pop_back();
    last_sign_ = c;
    copy(1);
  }

  void add_byte(char c) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= ' ' && c != '"' && c != '\\') {
      string_ += c;
      return;
    }
    append_hex(string_ += "\\u00", byte);
  }

  /// Returns the size of the escape with which the rest begins.
  size_t add_escape() {
    const char kind = rest_.size() > 1 ? rest_[1] : '\0';
    if (kind == 'x' && begins_with_hex(rest_.substr(2), 2)) {
      add_byte(*hex_byte(rest_.substr(2)));
      return 4;
    }
    const bool is_known = kind == 'u' ? begins_with_hex(rest_.substr(2), 4)
                                      : std::string_view("\"\\/bfnrt").find(kind) != std::string_view::npos;
    string_.append({'\\', is_known ? kind : '\\'});
    return is_known ? 2 : 1;
  }

  void take_string() {
    copy(1);
    string_.clear();
    while (!rest_.empty() && rest_[0] != '"') {
      if (rest_[0] == '\\') {
        rest_.remove_prefix(add_escape());
      } else {
        add_byte(rest_[0]);
        rest_.remove_prefix(1);
      }
    }
    append_decoded(out_, string_);
    if (!rest_.empty()) copy(1);
    last_sign_ = '"';
  }

  /// In an object, it continues over a comma that no name follows, as in nginx's list of statuses `502, 200`.
  size_t bare_value_size() const {
    for (size_t end = 0;; ++end) {
      end = std::min(rest_.find_first_of(",{}[]\"", end), rest_.size());
      const std::string_view next = rest_.substr(end, 3);
      const bool continues = open_.back() == '{' && next.size() == 3 && next.starts_with(", ") &&
                             (is_digit(next[2]) || next[2] == '-');
      if (!continues) return end;
    }
  }

  void take_bare_value() {
    const size_t size = bare_value_size();
    const std::string_view value = trim_blanks(rest_.substr(0, size));
    rest_.remove_prefix(size);
    last_sign_ = '"';
    if (JsonReader in(value); value.empty() || (in.skip_value() && in.at_end())) {
      out_ += value.empty() ? "null" : value;
      return;
    }
    string_.clear();
    for (const char c : value) add_byte(c);
    out_ += '"';
    append_decoded(out_, string_);
    out_ += '"';
  }

  std::string_view rest_;
  std::string out_;
  std::string open_;       // the brackets of the objects and arrays that have begun
  char last_sign_ = '\0';  // the last character that was no blank; a quote after any name or scalar
  std::string string_;     // the bytes of the string that is being taken, with valid escapes
};

}  // namespace

std::string repaired_json(std::string_view text) { return JsonRepair(text).run(); }

}  // namespace weir::processor
