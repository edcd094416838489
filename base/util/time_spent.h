#pragma once
#include <optional>

#include "base/util/types.h"

namespace weir {

/// Adds up the time during which a condition holds. Pure.
class TimeSpent {
 public:
  /// Call it whenever the condition may have changed.
  void note(bool holds, MonoTime now) {
    total_ = total(now);
    since_ = holds ? std::optional(now) : std::nullopt;
  }
  Duration total(MonoTime now) const { return since_ ? total_ + (now - *since_) : total_; }

 private:
  Duration total_{0};
  std::optional<MonoTime> since_;
};

}  // namespace weir
