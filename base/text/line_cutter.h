#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::follow {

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

/// Whether the first bytes of an input are neither UTF-16 nor text of single bytes.
bool looks_binary(std::string_view head);

/// Cuts bytes into lines, and knows the offset at which the last whole line has ended. LF, CRLF and CR end a line.
/// UTF-16 becomes UTF-8, byte order marks are dropped, and all other bytes stay as they are.
class LineCutter {
 public:
  LineCutter() = default;
  /// Resumes at what offset() and tail() have given, in an input that begins with `head`.
  LineCutter(std::string_view head, int64_t offset, std::string tail);

  /// Both append to `out`. The second takes what is left for a whole line.
  void feed(std::string_view bytes, Lines& out);
  void finish(Lines& out);

  int64_t offset() const { return offset_; }
  /// The last kTailBytes before offset().
  const std::string& tail() const { return tail_; }
  bool has_half_line() const { return dropped_ > 0 || begin_ < buffer_.size(); }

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
  size_t width() const { return utf16_mark_.empty() ? 1 : 2; }

  std::string_view utf16_mark_;  // empty unless the input is UTF-16
  bool knows_encoding_ = false;
  std::string buffer_;  // the tail, and then what is not yet part of a whole line
  size_t begin_ = 0, searched_ = 0;
  int64_t dropped_ = 0;  // the bytes of the current line that are gone because it is too long
  int64_t offset_ = 0;
  std::string tail_;
};

}  // namespace weir::follow
