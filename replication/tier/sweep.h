#pragma once
#include <functional>

#include "replication/tier/tier_context.h"

namespace weir::replication {

struct SweepOrder {
  Uuid tier_id;
  Offset below = 0;       // a committed start or deletion; the objects that end at or below it go
  Lifetime::Watch owner;  // the sweep stops at its end, and calls nothing
  /// Asked for each object that the listing shows. If it says no, nothing more is removed.
  std::function<bool(const wire::TierObject&)> trusts = [](const wire::TierObject&) { return true; };
};

/// Lists a tier and removes its garbage, also what no index has ever had. Other names are left alone. Gives the number
/// of objects that it has removed. Errors: those of the store; cancelled if an object was not trusted.
void sweep_tier(TierEnv& env, const SweepOrder& order, const Done<size_t>& done);

}  // namespace weir::replication
