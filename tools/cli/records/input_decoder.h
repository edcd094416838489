#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/text/saved_text.h"

namespace weir::cli {

/// Decodes the input of `weir produce` like a TextDecoder, except that a line that is not UTF-8 keeps all its bytes.
class InputDecoder {
 public:
  /// Call with no bytes after the last piece.
  void feed(std::string_view bytes, std::string& out);
  /// Whether a CR without an LF has ended a line of UTF-8.
  bool split_at_cr() const { return split_at_cr_; }

 private:
  void take(std::string_view line, std::string& out);

  TextDecoder text_;
  std::optional<bool> utf16_;
  std::string rest_;  // Holds the input after the last line that was taken.
  bool split_at_cr_ = false, saw_lf_ = false;
};

}  // namespace weir::cli
