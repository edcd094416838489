#pragma once
#include <cstdint>
#include <vector>

#include "base/util/codec.h"

namespace weir {

/// Estimates how many different values there were from their hashes, in at most 4 KiB, with a standard error of 1.6 %;
/// up to 256 values are counted exactly. Neither the order of the values nor that of merges changes the estimate.
class HyperLogLog {
 public:
  void add(uint64_t hash);
  void merge(const HyperLogLog& other);
  uint64_t estimate() const;

  /// Approximate memory use.
  int64_t bytes() const { return static_cast<int64_t>(few_.size() * 16 + registers_.size()); }
  void save(StateWriter& out) const;
  void load(StateReader& in);

 private:
  static constexpr int kBits = 12;
  static constexpr size_t kRegisters = size_t{1} << kBits, kFewMax = 256;
  static constexpr int kRankMax = 64 - kBits + 1;
  void add_to_registers(uint64_t hash);
  void grow();

  std::vector<uint64_t> few_;       // the hashes in order, until there are more than kFewMax
  std::vector<uint8_t> registers_;  // then, by the first bits of a hash: the most zeros that followed, plus 1
};

}  // namespace weir
