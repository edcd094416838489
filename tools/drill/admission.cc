// Decides whether a drill may begin; drill.h declares these functions.
#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "base/util/clock.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/cluster/local_store.h"
#include "tools/drill/drill.h"
#include "tools/drill/faults.h"

namespace weir::drill {

Status check_options(const DrillOptions& options) {
  using manage::usage;
  if (!options.bootstrap.empty()) return {};
  const FaultKind* kind = find_fault_kind(options.name);
  if (kind == nullptr)
    return usage(fmt::format("there is no drill {}; `weir drill ls` lists them", options.name.substr(0, 100)));
  int nodes = kind->nodes;
  if (!options.dir.empty()) {
    if (!kind->takes_dir() || !options.mutation.empty()) {
      return usage(fmt::format("{} runs only on a cluster that it starts for itself; leave --dir out",
                               options.mutation.empty() ? options.name : "--mutate"));
    }
    nodes = static_cast<int>(cluster::LocalCluster(options.dir).nodes().size());
    if (nodes == 0) return usage(fmt::format("{} holds no cluster", options.dir));
    if (kind->hides_store && !cluster::uses_store_folder(cluster::LocalCluster(options.dir))) {
      return usage(
          fmt::format("{0} needs a cluster whose store is a folder of its own. Stop this one, and start it with `weir "
                      "cluster up --store --dir {1}`; or leave --dir out",
                      kind->name, shell_word(options.dir)));
    }
  }
  if (kind->hides_store && !options.topic.empty())
    return usage(fmt::format("{} makes a tiered topic of its own; leave --topic out", kind->name));
  if (options.node && !kind->takes_victim())
    return usage(fmt::format("the victim of {} cannot be chosen; leave the node out", kind->name));
  if (options.node && (*options.node < 1 || *options.node > nodes))
    return usage(fmt::format("there is no node {}; choose one from 1 to {}", *options.node, nodes));
  // A freeze or a cut without a length would pass without having been a fault.
  const int64_t least_ms = kind->hold.count() > 0 ? 100 : 0;
  if (options.hold_ms && (*options.hold_ms < least_ms || *options.hold_ms > kHoldMsMax)) {
    return usage(fmt::format("a fault of {} can be held for {} to {}", kind->name, duration_text(least_ms),
                             duration_text(kHoldMsMax)));
  }
  return {};
}

Report first_report(const DrillOptions& options, const KeptRun* kept) {
  Report report;
  report.state = Report::State::running;
  report.phase = "preparing";
  report.read_back = false;
  report.started_ms = wall_clock_ms();
  report.mutation = options.mutation;
  if (kept != nullptr) report.id = kept->id();
  const FaultKind* kind = options.bootstrap.empty() ? find_fault_kind(options.name) : nullptr;
  report.drill = kind != nullptr ? kind->name : kManual;
  if (kind != nullptr) report.hold_ms = options.hold_ms.value_or(kind->hold.count());
  return report;
}

Result<KeptRun> claim_cluster(const DrillOptions& options, const std::string& dir) {
  TRY(check_options(options));
  TRY_ASSIGN(KeptRun kept, RunStore(dir).claim());
  TRY(cluster::put_store_back(dir));
  const cluster::LocalCluster cluster(dir);
  for (const int node : options.bootstrap.empty() ? cluster.nodes() : std::vector<int>()) {
    if (const std::string why = why_node_is_away(dir, node); !why.empty())
      return manage::failed("a drill begins with a cluster whose nodes all run, and " + why,
                            ErrorCode::policy_violation);
  }
  TRY(kept.save(first_report(options, &kept)));
  return kept;
}

}  // namespace weir::drill
