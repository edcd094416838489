#pragma once
#include <cstdint>

#include "base/util/types.h"

namespace weir::broker {

/// The mean of the last five to ten seconds. It needs no timer, so idle clients cost nothing.
class RecentRate {
 public:
  void add(uint64_t amount, MonoTime now) {
    if (const int64_t span = now.ns / kSpanNs; span != span_) {
      before_ = span == span_ + 1 ? current_ : 0;
      current_ = 0;
      span_ = span;
    }
    current_ += amount;
  }
  double per_second(MonoTime now) const {
    RecentRate aged = *this;
    aged.add(0, now);
    return static_cast<double>(aged.before_ + aged.current_) * 1e9 / static_cast<double>(kSpanNs + now.ns % kSpanNs);
  }

 private:
  static constexpr int64_t kSpanNs = 5'000'000'000;
  int64_t span_ = 0;
  uint64_t before_ = 0, current_ = 0;
};

}  // namespace weir::broker
