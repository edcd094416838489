#pragma once
#include "base/util/types.h"

namespace weir {

/// Leader epochs are grouped into eras (log/format.md §14). A copy of another cluster's partition enters a new one when
/// it becomes writable: producer ids and leader epochs of earlier eras may be that cluster's.
inline constexpr LeaderEpoch kEraEpochs = 1 << 22;

/// The first epoch of the era that `epoch` belongs to.
inline constexpr LeaderEpoch era_of(LeaderEpoch epoch) { return epoch - epoch % kEraEpochs; }

}  // namespace weir
