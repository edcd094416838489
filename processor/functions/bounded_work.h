#pragma once
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>

#include "base/util/long_step.h"

/// Keeps a function from taking unbounded time or memory for one row, whose arguments may all come from a record.
namespace weir::processor {

/// Fails the row; each_row() catches it.
struct CostlyRow : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// As std::string_view::find(), which may take the product of both lengths.
inline size_t find_text(std::string_view text, std::string_view wanted, size_t from = 0) {
  constexpr size_t kShortBytes = 16;
  stop_if_overdue();
  if (wanted.size() <= kShortBytes || from >= text.size()) return text.find(wanted, from);
  const void* hit = ::memmem(text.data() + from, text.size() - from, wanted.data(), wanted.size());
  return hit ? static_cast<size_t>(static_cast<const char*>(hit) - text.data()) : std::string_view::npos;
}

/// For a result that repeats one argument for each part of another.
inline void append_repeated(std::string& out, std::string_view text) {
  constexpr size_t kResultBytesMax = 256 << 20;
  if (out.size() + text.size() > kResultBytesMax) throw CostlyRow("a text of more than 256 MB; shorten the arguments");
  out += text;
}

}  // namespace weir::processor
