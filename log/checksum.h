#pragma once
#include <cstddef>
#include <cstdint>

#include "base/util/bytes.h"

struct XXH3_state_s;

namespace weir::log {

/// XXH3-64 (format.md) with the widest vector instructions of this processor. Compiled inline, it could only use those
/// that every x86-64 has, at a fifteenth of the speed.
uint64_t xxh3(ConstBytes bytes, uint64_t seed = 0);

/// The same over bytes that come in pieces.
class Xxh3Stream {
 public:
  explicit Xxh3Stream(uint64_t seed);
  ~Xxh3Stream();
  Xxh3Stream(const Xxh3Stream&) = delete;
  void add(ConstBytes bytes);
  uint64_t digest() const;

 private:
  XXH3_state_s* const state_;
};

}  // namespace weir::log
