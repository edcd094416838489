#pragma once
#include "tests/sim/simulation.h"

namespace weir::sim {

/// A combination of workloads, faults and roles that the seed draws, so that what works alone is also tried together.
/// What `options` has beyond the defaults stays.
SimulationOptions mixed(SimulationOptions options);

}  // namespace weir::sim
