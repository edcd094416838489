#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::sim {

/// One run of a whole cluster with clients and faults. These options determine everything in it.
struct SimulationOptions {
  uint64_t seed = 1;
  int nodes = 3;
  double minutes = 1;  // virtual minutes with faults; up to two more follow to converge
  std::string faults = "all";
  std::string mutation;       // a deliberate bug (mutations.h); empty: none
  bool job = false;           // the nodes run a SQL job as well
  bool coordinators = false;  // clients also use transactions, a consumer group (KIP-848) and a share group
  bool voters = false;        // voters are added and removed (KIP-853)
  bool compaction = false;    // transactions write to a compacted topic; the faults "all" include "away"
  int controllers = 0;        // separate ones, besides `nodes`, which are then only brokers
  bool alerts = false;        // the nodes evaluate rules and notify a receiver
  bool events = false;        // the nodes append events to an entity
  bool security = false;      // ACLs, users and quotas are changed
  bool mirror = false;        // a second cluster copies the topics; implies `compaction`
  bool flow = false;          // one heavy load on limited disks and links, instead of all the above (flow.h)
  bool overload = false;      // more than fits, and one fault, instead of all the above (overload.h)
  bool hardware = false;      // disks and links that change, instead of all the above (hardware.h)
  bool disasters = false;     // lost machines and an operator, instead of all the above (disasters.h)
  bool tier = false;          // topics are tiered, and the store has faults; not with `flow` or `hardware`
  int network_threads = -1;   // of each node; -1: the seed decides
};

struct SimulationReport {
  bool ok = false;
  bool blocked = false;  // a damaged partition waits for an unclean election, so the final checks were left out
  std::string failure;   // the invariant that broke
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  double virtual_seconds = 0;
  uint64_t acknowledged = 0, seen = 0, commits = 0, retries = 0, checks = 0, job_rows = 0, transactions = 0;
  uint64_t job_moves = 0, job_replacements = 0;
  uint64_t notifications = 0, entity_events = 0, mirrored = 0;
  uint64_t objects = 0, store_reads = 0;
  std::map<std::string, int> faults;
  std::string summary() const;  // one line
};

class SimStore;
class SimWorld;
/// The part of a report that the world and its store know.
SimulationReport report_of(const SimWorld& world, const SimStore* store = nullptr);

/// Runs in this thread. A failed CHECK aborts the process, as it would a node's. Errors: invalid_argument.
Result<SimulationReport> simulate(SimulationOptions options);
/// The same in a child process, so that a failed CHECK is reported too and a
/// mutation does not affect the next run.
Result<SimulationReport> simulate_isolated(const SimulationOptions& options);
/// Many runs, `jobs` at a time; `ended` is called for each, in order. Errors: io_error (no process, no pipe).
Status simulate_isolated(const std::vector<SimulationOptions>& runs, size_t jobs,
                         const std::function<void(size_t index, const SimulationReport& report)>& ended);

/// The command that repeats a run.
std::string replay_command(const SimulationOptions& options);

}  // namespace weir::sim
