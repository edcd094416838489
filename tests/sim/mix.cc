#include "tests/sim/mix.h"

#include "base/util/rng.h"
#include "tests/sim/nemesis.h"

namespace weir::sim {
namespace {

/// A few kinds strike more often each than all of them do, and so overlap with themselves.
std::string draw_faults(Random& random, const SimulationOptions& options) {
  std::string names = random.chance(1, 3) ? "all" : "kill";
  for (const FaultKind& kind : fault_kinds())
    if (!names.starts_with("all") && !kind.by_name_only && names != kind.name && random.chance(1, 4))
      names += std::string(",") + kind.name;
  if (options.compaction) names += ",away";
  if (options.nodes >= 5 && random.chance(1, 2)) names += ",dwindle";
  for (const char* rare : {",leaders", ",again"})
    if (random.chance(1, 6)) names += rare;
  return names;
}

}  // namespace

SimulationOptions mixed(SimulationOptions options) {
  const SimulationOptions defaults;
  SplitMix64 random(options.seed ^ 0x6d6978);  // not the world's, whose draws stay those of the same run without --mix
  options.coordinators = random.chance(1, 2) || options.coordinators;
  options.compaction = random.chance(1, 2) || options.compaction;
  options.job = random.chance(1, 5) || options.job;
  if (random.chance(1, 3) && options.nodes == defaults.nodes) options.nodes = 5;
  const uint64_t quorum = random.below(6);
  if (!options.voters && options.controllers == 0) {
    options.voters = quorum == 0;
    options.controllers = quorum == 1 ? 1 : quorum == 2 || quorum == 3 ? 3 : 0;
  }
  if (options.faults == defaults.faults) options.faults = draw_faults(random, options);
  options.alerts = random.chance(1, 4) || options.alerts;
  options.events = random.chance(1, 4) || options.events;
  options.tier = random.chance(1, 5) || options.tier;
  return options;
}

}  // namespace weir::sim
