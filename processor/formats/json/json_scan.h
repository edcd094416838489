#pragma once
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <cstdint>
#include <cstring>

#include "base/util/bytes.h"

/// The inner loops of JsonDecoder: 8 to 32 characters at a time. All of them may read up to kReadAhead bytes beyond the
/// character at which they stop.
namespace weir::processor::json_scan {

inline constexpr size_t kReadAhead = 32;
inline constexpr uint64_t kOnes = 0x0101010101010101, kHighs = kOnes << 7;

inline uint64_t load(const char* p) { return load_le<uint64_t>(reinterpret_cast<const uint8_t*>(p)); }

/// The position of the first quote, backslash or non-ASCII byte among the next 32; 32 if there is none. Most strings
/// fit in one such step, which avoids a mispredicted branch.
inline size_t first_special(const char* p) {
#ifdef __SSE2__
  auto hits = [](const char* at) -> uint64_t {
    const __m128i v = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i marks = _mm_or_si128(_mm_cmpeq_epi8(v, _mm_set1_epi8('"')), _mm_cmpeq_epi8(v, _mm_set1_epi8('\\')));
    return static_cast<uint32_t>(_mm_movemask_epi8(_mm_or_si128(marks, v)));
  };
  return static_cast<uint32_t>(__builtin_ctzll(hits(p) | hits(p + 16) << 16 | uint64_t{1} << kReadAhead));
#else
  for (size_t at = 0; at < kReadAhead; at += 8) {
    const uint64_t w = load(p + at), quote = w ^ kOnes * '"', backslash = w ^ kOnes * '\\';
    // The lowest bit set is right: only bytes above a match can be marked wrongly.
    const uint64_t hit = (((quote - kOnes) & ~quote) | ((backslash - kOnes) & ~backslash) | w) & kHighs;
    if (hit) return at + static_cast<size_t>(__builtin_ctzll(hit) >> 3);
  }
  return kReadAhead;
#endif
}

/// The first such character at or after `p`. If there is none before `end`, the result is in [end, end + kReadAhead].
inline const char* find_special(const char* p, const char* end) {
  for (;; p += kReadAhead)
    if (const size_t at = first_special(p); at < kReadAhead || p + at >= end) [[likely]]
      return p + at;
}

/// How many of the eight characters, from the first on, are digits.
inline int leading_digits(uint64_t w) {
  uint64_t other = ((w & kOnes * 0xF0) ^ kOnes * 0x30) | (((w + kOnes * 6) & kOnes * 0xF0) ^ kOnes * 0x30);
  return other ? __builtin_ctzll(other) >> 3 : 8;
}

/// The number that the first `n` characters spell, 1 to 8 digits.
inline uint64_t digits_value(uint64_t w, int n) {
  w = (w - kOnes * '0') << (64 - 8 * n);  // as if zeros stood in front
  w = w * 10 + (w >> 8);
  constexpr uint64_t kPairs = 0x000000FF000000FF;
  return ((w & kPairs) * (100 + (uint64_t{1000000} << 32)) + ((w >> 16) & kPairs) * (1 + (uint64_t{10000} << 32))) >>
         32;
}

inline constexpr uint64_t kPowers[] = {1, 10, 100, 1000, 10'000, 100'000, 1'000'000, 10'000'000, 100'000'000};

/// Reads a run of at most `most` digits (8 to 16) at `p` and appends them to `value`. Returns their number; more than
/// `most` if there are more.
[[gnu::always_inline]] inline int read_digits(const char* p, int most, uint64_t& value) {
  int total = 0;
#pragma GCC unroll 3
  for (int n = 8; n == 8 && total <= most; total += n) {
    uint64_t w = load(p + total);
    n = leading_digits(w);
    if (n == 0 || total + n > most) return total + n;
    value = value * kPowers[n] + digits_value(w, n);
  }
  return total;
}

}  // namespace weir::processor::json_scan
