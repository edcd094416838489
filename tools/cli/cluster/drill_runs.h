#pragma once
#include "tools/command/command.h"

namespace weir::cli {

/// The subcommands of `weir drill` that look at the runs which a local cluster keeps.
void add_drill_runs(command::Command& drill);

}  // namespace weir::cli
