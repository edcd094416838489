#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/utf8.h"

namespace weir::processor {

/// Reads JSON text from left to right, by the rules of Jackson as Flink configures it: the grammar is strict, but
/// strings may contain control characters, half a surrogate pair becomes '?', numbers may have any size, and text after
/// the first value is ignored. JsonDecoder's slow but exact path, for records that simdjson rejects.
class JsonReader {
 public:
  enum class Kind : uint8_t { null, boolean, integer, real, string, object, array };
  struct Value {
    Kind kind = Kind::null;
    std::string text;  // string: unescaped; others: as Jackson's getText() or toString() gives it
  };

  /// `text` must outlive the reader and be UTF-8 without a byte order mark; see to_utf8().
  explicit JsonReader(std::string_view text) : s_(text) {}

  /// Skips blanks and, if it comes next, `c`.
  bool accept(char c);
  bool at_end();
  /// Reads a field's name and colon.
  bool name(std::string& out);
  /// Reads one value of any kind.
  bool value(Value& out);
  bool skip_value() { return walk(nullptr, 0); }
  /// How much of the text has been read.
  size_t position() const { return i_; }
  /// What is wrong, after a function returned false.
  const char* problem() const { return problem_; }

 private:
  bool fail(const char* why);
  void skip_blanks();
  bool string(std::string* out);
  bool escape(std::string* out);
  bool hex4(uint32_t& out);
  bool number(std::string_view& out, bool& real);
  bool literal(std::string_view word);
  /// Reads a value and appends it to `out`, if given, as JSON without blanks.
  bool walk(std::string* out, int depth);
  bool walk_object(std::string* out, int depth);

  std::string_view s_;
  size_t i_ = 0;
  const char* problem_ = "";
};

/// False if the text needs no conversion. Otherwise `out` is the text in UTF-8 without its byte order mark: Jackson
/// also accepts UTF-16 and UTF-32, which it detects by the mark or by the zeros around the first character.
bool to_utf8(std::string_view text, std::string& out);

}  // namespace weir::processor
