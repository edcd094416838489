#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "base/util/result.h"

namespace weir::cli {

/// The options of `weir sim`.
struct SimArgs {
  std::string seed = "1", faults = "all", mutation;
  uint64_t runs = 1;
  int jobs = 0;  // 0: one per core
  int nodes = 3, controllers = 0;
  int network_threads = -1;  // -1: the seed decides
  double minutes = 1;
  bool job = false, voters = false, coordinators = false, compaction = false, mix = false;
  bool alerts = false, events = false, security = false, mirror = false, flow = false, overload = false;
  bool hardware = false, disasters = false, tier = false;
  bool verbose = false, list = false, in_process = false, quiet = false;
};

/// What only `weir-lab` can do (tests/sim/lab.h).
struct Lab {
  /// Runs `weir sim` and returns its exit code.
  std::function<int(const SimArgs&)> simulate;
  /// Turns a deliberate bug on. Errors: invalid_argument for an unknown name.
  std::function<Status(const std::string&)> mutate;
};

/// The lab of `weir`: both functions replace the process with the `weir-lab` in the program's directory, run with the
/// same arguments. They return only if that fails.
Lab delegate_to_lab(char** argv);

/// Called by `weir-lab` at its start. Warns if a `weir` of another version started it.
void take_over_from_weir();

}  // namespace weir::cli
