#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/utf8.h"

namespace weir::processor {

/// Reads JSON text from left to right, by the rules of Jackson as Flink configures it: the grammar is strict, but half
/// a surrogate pair becomes '?', numbers may have any size, and text after the first value is ignored. It serves the
/// JSON functions, and is JsonDecoder's exact path for unusual records.
class JsonReader {
 public:
  enum class Kind : uint8_t { null, boolean, integer, real, string, object, array };
  enum class Rules : uint8_t {
    record,    // strings must be UTF-8, and may contain control characters
    function,  // strings may contain any byte but those; skipping calls stop_if_overdue()
  };
  /// How the text of an object or array spells fractions. Either way, each keeps its value.
  enum class Numbers : uint8_t {
    as_in_java,  // 2.50 is 2.5, and 1e3 is 1000.0
    as_written,
  };
  struct Value {
    Kind kind = Kind::null;
    std::string text;  // string: unescaped; others: as Jackson's getText() or toString() gives it
  };

  /// `text` must outlive the reader and be UTF-8 without a byte order mark; see to_utf8().
  explicit JsonReader(std::string_view text, Rules rules = Rules::record) : s_(text), rules_(rules) {}

  /// Skips blanks and, if it comes next, `c`.
  bool accept(char c) {
    if (next() != c) return false;
    ++i_;
    return true;
  }
  bool at_end();
  /// Reads a field's name and colon.
  bool name(std::string& out);
  /// Reads the string whose quote comes next, and appends it to `out`, if given, without escapes.
  bool string(std::string* out);
  /// Reads one value of any kind.
  bool value(Value& out, Numbers numbers = Numbers::as_in_java);
  bool skip_value() { return skip(0); }
  /// Skips a value and returns it as it is written; empty if it is malformed.
  std::string_view raw_value() {
    next();
    const size_t from = i_;
    return skip(0) ? s_.substr(from, i_ - from) : std::string_view();
  }
  /// How much of the text has been read.
  size_t position() const { return i_; }
  /// What is wrong, after a function returned false.
  const char* problem() const { return problem_; }

 private:
  bool fail(const char* why);
  /// Skips blanks and returns the character after them, or 0 at the end.
  char next() {
    for (; i_ < s_.size(); ++i_)
      if (const char c = s_[i_]; c > ' ' || (c != ' ' && c != '\n' && c != '\t' && c != '\r')) return c;
    return '\0';
  }
  bool field_name(std::string* out);
  bool escape(std::string* out);
  bool hex4(uint32_t& out);
  bool number(std::string_view& out, bool& real);
  bool literal(std::string_view word);
  /// Reads an array or object, and calls `member` to read each of its members.
  template <class F>
  bool members(char close, int depth, F member);
  bool skip(int depth);
  /// Reads a value and appends it to `out` as JSON without blanks.
  bool walk(std::string& out, int depth);
  bool walk_object(std::string& out, int depth);

  std::string_view s_;
  Rules rules_;
  Numbers numbers_ = Numbers::as_in_java;  // of the value that is being read
  size_t i_ = 0;
  const char* problem_ = "";
};

/// The number that a text holds, if JSON would write it so: "007" is a name.
std::optional<JsonReader::Value> quoted_number(std::string_view text);

/// False if the text needs no conversion. Otherwise `out` is the text in UTF-8 without its byte order mark: Jackson
/// also accepts UTF-16 and UTF-32, which it detects by the mark or by the zeros around the first character.
bool to_utf8(std::string_view text, std::string& out);

}  // namespace weir::processor
