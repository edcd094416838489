#include <sys/mman.h>

#include <cstdlib>
#include <fstream>
#include <new>
#include <stdexcept>
#include <string>

#include "base/service/fault_scope.h"
#include "tests/sim/lab.h"
#include "tests/sim/mutations.h"
#include "tools/weir/program.h"

namespace {

/// Each line of the file $WEIR_FAULTS is a fault (throw, alloc, segv or loop), a space, and the beginning of the name
/// of the fault scopes that it befalls.
void inject_fault(const weir::service::FaultScope& scope) {
  std::ifstream file(std::getenv("WEIR_FAULTS"));
  for (std::string fault, name; file >> fault >> std::ws && std::getline(file, name);) {
    if (!scope.name().starts_with(name)) continue;
    if (fault == "throw") throw std::logic_error("an injected fault");
    if (fault == "alloc") throw std::bad_alloc();
    if (fault == "segv")
      *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1;
    for (volatile bool endless = fault == "loop"; endless;) {
    }
  }
}

}  // namespace

/// `weir-lab`: all commands of `weir`, with the simulator and the deliberate bugs.
int main(int argc, char** argv) {
  weir::cli::take_over_from_weir();
  if (std::getenv("WEIR_FAULTS")) weir::service::g_inject_fault = inject_fault;
  return weir::cli::run_weir(argc, argv, {.simulate = weir::sim::run_sim_command, .mutate = weir::sim::set_mutation});
}
