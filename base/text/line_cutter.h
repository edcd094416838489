#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/encoding.h"

namespace weir {

constexpr size_t kLineBytesMax = 1 << 20;
/// So many bytes before a position show whether a file still has what was read.
constexpr size_t kTailBytes = 1024;

struct Lines {
  struct TooLong {
    int64_t offset = 0, bytes = 0;
  };
  /// Each line ends with LF.
  std::string text;
  /// These lines were skipped.
  std::vector<TooLong> too_long;
};

/// The one reader that turns bytes into lines. It knows the offset at which the last whole line has ended. LF, CRLF and
/// CR end a line. UTF-16 with a byte order mark becomes UTF-8, marks are dropped, and all other bytes stay as they are.
class LineCutter {
 public:
  LineCutter() = default;
  explicit LineCutter(size_t line_bytes_max) : line_bytes_max_(line_bytes_max) {}
  /// Resumes at what offset() and tail() have given, in an input that begins with `head`.
  LineCutter(std::string_view head, int64_t offset, std::string tail);

  /// Both append to `out`. The second takes what is left for a whole line.
  void feed(std::string_view bytes, Lines& out);
  void finish(Lines& out);
  /// Appends the whole characters of the line that has begun, for a reader that takes lines of any length.
  void give_half_line(Lines& out);

  int64_t offset() const { return offset_; }
  /// The last kTailBytes before offset().
  const std::string& tail() const { return tail_; }
  bool has_half_line() const { return dropped_ > 0 || begin_ < buffer_.size(); }
  /// Whether a line has followed a CR without an LF.
  bool has_cut_at_cr() const { return has_cut_at_cr_; }

 private:
  void cut(Lines& out);
  /// The position of the next CR or LF in `buffer_`, or npos. `next_lf` spares a search for each line.
  size_t find_line_end(size_t& next_lf) const;
  /// Whether the character at this position of `buffer_` is `ascii`.
  bool has_at(size_t at, char ascii) const;
  void take_line(size_t end, Lines& out);
  /// Moves the offset to `next` in `buffer_`.
  void pass(size_t next);
  void trim();
  size_t width() const { return is_utf16(encoding_) ? 2 : 1; }

  size_t line_bytes_max_ = kLineBytesMax;
  Encoding encoding_ = Encoding::utf8;
  bool knows_encoding_ = false, has_cut_at_cr_ = false;
  std::string buffer_;  // the tail, and then what is not yet part of a whole line
  size_t begin_ = 0, searched_ = 0;
  int64_t dropped_ = 0;  // the bytes of the current line that are gone because it is too long
  int64_t offset_ = 0;
  std::string tail_;
};

}  // namespace weir
