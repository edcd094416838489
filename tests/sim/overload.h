#pragma once
#include <string>

#include "tests/sim/simulation.h"

namespace weir::sim {

/// The load, the hardware and the fault that the seed chooses, in a line.
std::string describe_overload(uint64_t seed);

/// One run of SimulationOptions::overload: producers offer three nodes up to ten times what their disks take, beside
/// quiet clients and a reader of old records. Then comes a fault, and the load goes on.
SimulationReport simulate_overload(const SimulationOptions& options, SimWorld& world);

}  // namespace weir::sim
