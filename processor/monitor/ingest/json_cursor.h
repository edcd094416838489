#pragma once
#include <string>
#include <string_view>

namespace weir::processor {

/// Finds the records in a body of JSON without reading them. Each can then be parsed by itself, so that a fault in one
/// costs no other, and the parser needs memory only for one.
class JsonCursor {
 public:
  explicit JsonCursor(std::string_view text) : rest_(text) {}

  /// The text that is left, from its first character that is not blank.
  std::string_view rest();
  /// Passes this character if it comes next.
  bool take(char sign);
  /// Passes the next value and returns its text, of which only the brackets and quotes are checked. Empty if it has no
  /// end.
  std::string_view value();

  /// Passes an array, and calls `read` to pass each element. False if that returns false, or if this is not an array.
  template <class Read>
  bool elements(const Read& read) {
    return items('[', ']', read);
  }
  /// The same for an object. `read` gets each name with its escapes.
  template <class Read>
  bool members(const Read& read) {
    return items('{', '}', [&] {
      const std::string_view name = value();
      return name.starts_with('"') && take(':') && read(name.substr(1, name.size() - 2));
    });
  }

 private:
  template <class Read>
  bool items(char open, char close, const Read& read) {
    if (!take(open)) return false;
    if (take(close)) return true;
    do {
      if (!read()) return false;
    } while (take(','));
    return take(close);
  }

  std::string_view rest_;
};

/// Replaces invalid UTF-8, and each escape of half a surrogate pair, by U+FFFD. JavaScript writes such an escape for a
/// text that was cut inside an emoji (RFC 8259 §8.2).
std::string with_valid_unicode(std::string_view json);

}  // namespace weir::processor
