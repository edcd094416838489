#pragma once
#include <cstddef>
#include <cstdint>
#include <cstring>

/// Comparing and copying keys and names of a few dozen bytes, for which a call of memcmp() or memcpy() costs more than
/// the work itself.
namespace weir {

inline bool equal_bytes(const void* a, const void* b, size_t size) {
  const auto* x = static_cast<const uint8_t*>(a);
  const auto* y = static_cast<const uint8_t*>(b);
  auto differ = [&](size_t at) {
    uint64_t p, q;
    std::memcpy(&p, x + at, 8);
    std::memcpy(&q, y + at, 8);
    return p != q;
  };
  if (size < 8) {
    for (size_t i = 0; i < size; ++i)
      if (x[i] != y[i]) return false;
    return true;
  }
  for (size_t i = 0; i + 8 < size; i += 8)
    if (differ(i)) return false;
  return !differ(size - 8);  // may overlap the word before
}

inline void copy_bytes(void* to, const void* from, size_t size) {
  auto* x = static_cast<uint8_t*>(to);
  const auto* y = static_cast<const uint8_t*>(from);
  // The two halves may overlap.
  if (size > 32) {
    std::memcpy(x, y, size);
  } else if (size > 16) {
    std::memcpy(x, y, 16), std::memcpy(x + size - 16, y + size - 16, 16);
  } else if (size >= 8) {
    std::memcpy(x, y, 8), std::memcpy(x + size - 8, y + size - 8, 8);
  } else if (size >= 4) {
    std::memcpy(x, y, 4), std::memcpy(x + size - 4, y + size - 4, 4);
  } else if (size > 0) {
    x[0] = y[0], x[size / 2] = y[size / 2], x[size - 1] = y[size - 1];
  }
}

}  // namespace weir
