#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/util/types.h"

namespace weir::broker {

/// Measures the rate at which long responses arrive on a connection, and derives how much a request should ask for.
/// Whatever else uses the link then waits for no more than kResponseTime. Pure.
class TransferPace {
 public:
  static constexpr Duration kResponseTime{250'000'000};
  static constexpr size_t kRequestBytesMin = 256 << 10;
  static constexpr Duration kKeptFor{30'000'000'000};

  /// A response has arrived, `took` after its first bytes. A short one says nothing about the rate.
  void arrived(size_t bytes, Duration took, MonoTime now) {
    if (bytes < kRequestBytesMin / 2) return;
    const auto micros = static_cast<uint64_t>(std::max<int64_t>(took.count() / 1000, 1));
    request_bytes_ = std::max<uint64_t>(bytes * (kResponseTime.count() / 1000) / micros, kRequestBytesMin);
    valid_until_ = now + kKeptFor;
  }
  /// At most `wanted`, which is also the answer while the rate is unknown.
  int32_t request_bytes(int32_t wanted, MonoTime now) const {
    const bool limits = now < valid_until_ && wanted > 0 && request_bytes_ < static_cast<uint64_t>(wanted);
    return limits ? static_cast<int32_t>(request_bytes_) : wanted;
  }

 private:
  uint64_t request_bytes_ = 0;
  MonoTime valid_until_{INT64_MIN / 2};
};

}  // namespace weir::broker
