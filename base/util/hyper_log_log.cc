#include "base/util/hyper_log_log.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

namespace weir {

void HyperLogLog::add(uint64_t hash) {
  if (!registers_.empty()) return add_to_registers(hash);
  if (const auto at = std::ranges::lower_bound(few_, hash); at == few_.end() || *at != hash) few_.insert(at, hash);
  if (few_.size() > kFewMax) grow();
}

void HyperLogLog::add_to_registers(uint64_t hash) {
  int zeros = std::countl_zero(hash << kBits | uint64_t{1} << (kBits - 1));
  uint8_t& r = registers_[hash >> (64 - kBits)];
  r = std::max(r, static_cast<uint8_t>(zeros + 1));
}

void HyperLogLog::grow() {
  registers_.assign(kRegisters, 0);
  for (uint64_t hash : std::exchange(few_, {})) add_to_registers(hash);
}

void HyperLogLog::merge(const HyperLogLog& other) {
  for (uint64_t hash : other.few_) add(hash);
  if (other.registers_.empty()) return;
  if (registers_.empty()) grow();
  for (size_t i = 0; i < kRegisters; ++i) registers_[i] = std::max(registers_[i], other.registers_[i]);
}

/// The improved raw estimator of O. Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017),
/// algorithm 6: it needs no corrections for small or large counts.
uint64_t HyperLogLog::estimate() const {
  if (registers_.empty()) return few_.size();
  double count[kRankMax + 1] = {};  // registers by value
  for (uint8_t r : registers_) ++count[r];
  const auto m = static_cast<double>(kRegisters);
  auto tau = [](double x) {
    if (x == 0 || x == 1) return 0.0;
    double y = 1, z = 1 - x, before;
    do {
      x = std::sqrt(x), before = z, y /= 2;
      z -= (1 - x) * (1 - x) * y;
    } while (z != before);
    return z / 3;
  };
  auto sigma = [](double x) {
    double y = 1, z = x, before;
    do {
      x *= x, before = z;
      z += x * y;
      y += y;
    } while (z != before);
    return z;
  };
  double z = m * tau(1 - count[kRankMax] / m);
  for (int k = kRankMax - 1; k >= 1; --k) z = (z + count[k]) / 2;
  z += m * sigma(count[0] / m);  // finite: more than kFewMax values are in the registers
  return static_cast<uint64_t>(std::llround(m * m / (2 * std::log(2.0) * z)));
}

void HyperLogLog::save(StateWriter& out) const {
  out.count(registers_.empty() ? few_.size() : kFewMax + 1);
  for (uint64_t hash : few_) out.u64(hash);
  for (uint8_t r : registers_) out.u8(r);
}

void HyperLogLog::load(StateReader& in) {
  uint64_t n = in.count(8);
  for (uint64_t i = 0; i < n && n <= kFewMax && in.ok(); ++i) add(in.u64());
  if (n <= kFewMax) return;
  registers_.assign(kRegisters, 0);
  uint8_t most = 0;
  for (uint8_t& r : registers_) r = in.u8(), most = std::max(most, r);
  if (most == 0 || most > kRankMax) in.fail();
}

}  // namespace weir
