#include "tests/sim/lab.h"
#include "tools/cli/commands.h"

/// `weir sim` alone, without the rest of the binary: builds faster.
int main(int argc, char** argv) {
  weir::command::Command app("simulate", "Simulator");
  weir::cli::add_sim(app, {.simulate = weir::sim::run_sim_command});
  return weir::command::run(app, argc, argv);
}
