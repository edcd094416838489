#include "log/journal/staging_copy.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <algorithm>

#include "base/util/prefetch.h"

namespace weir::log {

uint8_t* staging_copy(ConstBytes from, uint8_t* to) {
#ifdef __SSE2__
  constexpr size_t kLine = 64, kLong = 4096, kAhead = 1024;
  if (from.size() >= kLong) {
    const size_t lead = -reinterpret_cast<uintptr_t>(to) % kLine;
    to = std::copy_n(from.data(), lead, to);
    for (from = from.subspan(lead); from.size() >= kLine; from = from.subspan(kLine), to += kLine) {
      prefetch(from.data() + kAhead);
      const auto* source = reinterpret_cast<const __m128i*>(from.data());
#pragma GCC unroll 4
      for (size_t i = 0; i < kLine / sizeof(__m128i); ++i)
        _mm_stream_si128(reinterpret_cast<__m128i*>(to) + i, _mm_loadu_si128(source + i));
    }
    _mm_sfence();
  }
#endif
  return std::copy(from.begin(), from.end(), to);
}

}  // namespace weir::log
