#pragma once
#include <algorithm>
#include <cstdint>

#include "base/util/types.h"

namespace weir::log {

/// Decides when the journal's next group may be written. Pure.
///
/// If entries keep arriving while a write is in flight, small groups are spaced further apart, so that they grow. A
/// client that waits for each acknowledgement never causes that. The gap stays short unless the disk stalls, as those
/// do that ration their operations.
class GroupPace {
 public:
  static constexpr uint64_t kFullBytes = 32 << 10;  // such a group gains nothing from waiting
  static constexpr Duration kGapMax = 400us, kRationedGapMax = 2ms, kGapStep = 50us;
  static constexpr Duration kStall = 4ms, kRationedFor = 5s;

  MonoTime due(uint64_t bytes) const { return bytes < kFullBytes ? began_ + gap_ : began_; }
  void began(MonoTime now) { began_ = now; }
  /// `overlapped`: further entries have arrived during the write.
  void ended(MonoTime now, bool overlapped) {
    gap_ = std::clamp(overlapped ? gap_ + kGapStep : gap_ - kGapStep, Duration{0},
                      now < rationed_until_ ? kRationedGapMax : kGapMax);
  }
  /// A small write took kStall longer than it should.
  void stalled(MonoTime now) { rationed_until_ = now + kRationedFor; }

 private:
  MonoTime began_{INT64_MIN / 2}, rationed_until_{INT64_MIN / 2};
  Duration gap_{0};
};

}  // namespace weir::log
