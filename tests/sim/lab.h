#pragma once
#include "tools/cli/lab.h"

namespace weir::sim {

/// Runs `weir sim`: simulates the seeds and prints their results. Returns the exit code.
int run_sim_command(const cli::SimArgs& args);

}  // namespace weir::sim
