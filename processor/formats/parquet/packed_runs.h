#pragma once
#include <algorithm>
#include <span>
#include <string>

#include "processor/formats/parquet/thrift_struct.h"

/// Small numbers in the "RLE/bit-packing hybrid" of Encodings.md in apache/parquet-format.
namespace weir::processor {

/// Packs the values, lowest bit first, and pads them to a multiple of 8 values. `bits` is at most 32.
template <class T>
void append_bit_packed(std::string& out, std::span<const T> values, size_t bits) {
  const size_t start = out.size(), size = round_up(values.size(), 8) / 8 * bits;
  out.resize(start + size + 8);
  auto* to = reinterpret_cast<uint8_t*>(out.data()) + start;
  uint64_t word = 0, filled = 0;
  for (const uint64_t value : values) {
    store_le(to, word |= value << filled);
    filled += bits;
    to += filled / 8;
    word >>= filled / 8 * 8;
    filled %= 8;
  }
  out.resize(start + size);
}

inline void append_repeated(std::string& out, uint32_t value, size_t count, size_t bits) {
  append_uleb128(out, count << 1);
  out.append(reinterpret_cast<const char*>(&value), (bits + 7) / 8);
}

template <class T>
void append_packed_runs(std::string& out, std::span<const T> values, size_t bits) {
  size_t written = 0;
  const auto pack_until = [&](size_t end) {
    if (end == written) return;
    append_uleb128(out, (end - written + 7) / 8 << 1 | 1);
    append_bit_packed(out, values.subspan(written, end - written), bits);
  };
  const size_t run_min = std::max<size_t>(8, 24 / bits);  // a shorter run saves less than its headers cost
  for (size_t i = 0; i < values.size();) {
    size_t end = i + 1;
    while (end < values.size() && values[end] == values[i]) ++end;
    if (end - i < run_min) {
      i += 8;  // only the last values may be padded
      continue;
    }
    pack_until(i);
    append_repeated(out, values[i], end - i, bits);
    written = i = end;
  }
  pack_until(values.size());
}

}  // namespace weir::processor
