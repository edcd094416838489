#pragma once
#include "tests/sim/sim_world.h"
#include "tests/sim/simulation.h"

namespace weir::sim {

/// One run of SimulationOptions::disasters: machines are lost, disks are set back, and voters and addresses change,
/// while clients keep running. An operator follows docs/operate/lost-machines.md, often after a mistake.
SimulationReport simulate_disasters(const SimulationOptions& options, SimWorld& world);

}  // namespace weir::sim
