#pragma once
#include "base/util/rng.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/simulation.h"

namespace weir::sim {

/// Lets chance set each size limit of the data path, most of them to a small multiple of `unit_bytes`.
void draw_small_limits(Random& random, uint64_t unit_bytes, ClusterOptions& options);

/// The world for a run with that seed.
SimProfile flow_profile(uint64_t seed);
/// The load and the sizes that the seed chooses, in a line.
std::string describe_flow(uint64_t seed);

/// One run of SimulationOptions::flow: three nodes without faults, on disks and links of limited rates. The seed
/// chooses the load, its sizes and the limits.
SimulationReport simulate_flow(const SimulationOptions& options, SimWorld& world);

}  // namespace weir::sim
