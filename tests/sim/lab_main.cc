#include "tests/sim/lab.h"
#include "tests/sim/mutations.h"
#include "tools/cli/commands.h"

/// `weir-lab`: all commands of `weir`, with the simulator and the deliberate bugs.
int main(int argc, char** argv) {
  weir::cli::take_over_from_weir();
  return weir::cli::run_weir(argc, argv, {.simulate = weir::sim::run_sim_command, .mutate = weir::sim::set_mutation});
}
