#pragma once
#include <bit>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/util/bytes.h"

/// Values as bytes whose order is that of the values: the pieces of which SortKeyEncoder makes its keys.
namespace weir::processor {

inline constexpr uint64_t kSignBit = uint64_t{1} << 63;

inline uint64_t ordered_bits(int64_t v) { return static_cast<uint64_t>(v) ^ kSignBit; }
/// -0.0 equals 0.0, and NaN is the greatest number.
inline uint64_t ordered_bits(double v) {
  if (std::isnan(v)) return ~uint64_t{0};
  const auto bits = std::bit_cast<uint64_t>(v == 0 ? 0.0 : v);
  return bits & kSignBit ? ~bits : bits ^ kSignBit;
}
inline int64_t ordered_int(uint64_t ordered) { return static_cast<int64_t>(ordered ^ kSignBit); }
inline double ordered_real(uint64_t ordered) {
  if (ordered == ~uint64_t{0}) return std::nan("");
  return std::bit_cast<double>(ordered & kSignBit ? ordered ^ kSignBit : ~ordered);
}

/// 8 bytes, the highest first.
inline void append_ordered_bits(std::string& out, uint64_t bits) {
  uint8_t bytes[8];
  store_be(bytes, bits);
  out.append(as_string(bytes));
}
/// The first 8 bytes of `in`.
inline uint64_t ordered_bits_at(std::string_view in) { return load_be<uint64_t>(as_bytes(in).data()); }

/// The text with an end mark: a zero in it is followed by 0xFF, the end by another zero.
inline void append_ordered_text(std::string& out, std::string_view text) {
  for (char c : text) {
    out += c;
    if (c == 0) out += '\xFF';
  }
  out.append(2, '\0');
}

}  // namespace weir::processor
