#pragma once
#include <algorithm>

#include "base/util/types.h"

namespace weir::processor::monitor {

/// How many result rows of one partition the dashboard takes. A burst passes at once; after it, only as many rows as
/// charts can use, so that a job with millions of rows does not cost more on the dashboard than in the processor.
class RowAllowance {
 public:
  static constexpr int64_t kBurstRows = 10'000, kRowsPerSecond = 1'000;

  /// Whether there is still room for more after `rows` rows were taken at `now`.
  bool take(int64_t rows, MonoTime now) {
    constexpr Duration kPerRow = std::chrono::nanoseconds(1'000'000'000 / kRowsPerSecond);
    full_at_ = std::max(full_at_, now) + rows * kPerRow;
    return full_at_ < now + kBurstRows * kPerRow;
  }

 private:
  MonoTime full_at_{};  // when the whole burst may pass again
};

}  // namespace weir::processor::monitor
