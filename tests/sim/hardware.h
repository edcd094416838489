#pragma once
#include <string>

#include "tests/sim/sim_world.h"
#include "tests/sim/simulation.h"

namespace weir::sim {

/// The hardware, the load and the change that the seed chooses, in a line.
std::string describe_hardware(uint64_t seed);
SimProfile hardware_profile(uint64_t seed);

/// One run of SimulationOptions::hardware: three nodes carry a load on any disks and links, of which one figure jumps.
SimulationReport simulate_hardware(const SimulationOptions& options, SimWorld& world);

}  // namespace weir::sim
