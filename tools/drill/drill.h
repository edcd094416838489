#pragma once
#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "tools/admin/client/client.h"
#include "tools/cluster/local_security.h"
#include "tools/drill/report.h"
#include "tools/drill/run_store.h"

namespace weir::drill {

/// Starts SQL jobs on a cluster and drops them.
class JobRunner {
 public:
  virtual ~JobRunner() = default;
  /// False for a cluster that is not Weir's.
  virtual bool can_run(client::Client& client) = 0;
  /// Returns once the job runs.
  virtual Status start(client::Client& client, const std::string& name, const std::string& sql) = 0;
  virtual Status drop(client::Client& client, const std::string& name) = 0;
};

/// Report::drill of a drill whose operator causes the faults.
inline constexpr const char* kManual = "manual";
inline constexpr int64_t kHoldMsMax = 3'600'000;

struct DrillOptions {
  std::string name;                // of a FaultKind; not used with `bootstrap`
  std::string topic = "drill";     // empty: a new one, which is deleted afterwards
  int64_t duration_ms = 30'000;    // how long faults are repeated, or waited for
  int64_t recovery_ms = 120'000;   // limit for the cluster to recover from a fault
  std::optional<int64_t> hold_ms;  // how long each fault lasts; none: as its FaultKind says
  std::optional<int> node;         // the victim; none: the drill chooses
  std::optional<int> partitions;   // for a topic that does not exist yet; none: 6, or one for each broker
  std::string dir;                 // of a running cluster; empty: the drill starts its own, in a temporary directory
  /// Instead of `dir`: any Kafka cluster. The drill then causes no fault, but watches for those of its operator.
  std::vector<io::Endpoint> bootstrap;
  std::string mutation;  // a deliberate bug in the nodes of the drill's own cluster
  /// For `dir` or `bootstrap`.
  std::shared_ptr<const client::Security> security;
  /// If it is set, the drill's own cluster is a secure one.
  cluster::StoreAdmin store_admin;
  JobRunner* jobs = nullptr;
  bool with_job = true;
  /// When this is set, the drill restores the cluster and returns `cancelled`.
  const std::atomic<bool>* interrupted = nullptr;
  /// Returns true once for each request to end early. The drill then ends its fault and judges what it has.
  std::function<bool()> asked_to_stop;
  /// Receives a progress line several times a second.
  std::function<void(const std::string&)> progress;
  /// Receives lines that the operator must see, also where progress is not shown.
  std::function<void(const std::string&)> say;
};

/// Errors: invalid_argument if the options do not fit each other or the cluster's directory.
Status check_options(const DrillOptions& options);
/// The report of a drill that has just begun.
Report first_report(const DrillOptions& options, const KeptRun* kept);
/// Checks the options, and makes this the only drill on the cluster in `dir`. Errors also: already_exists if another
/// drill runs there, policy_violation if a node does not.
Result<KeptRun> claim_cluster(const DrillOptions& options, const std::string& dir);

/// Runs a drill on the calling thread, and keeps `kept` up to date, which is required if `options.dir` is set. An error
/// means that the drill could not be carried out; what it found, good or bad, is in the report.
Result<Report> run_drill(const DrillOptions& options, const KeptRun* kept);

}  // namespace weir::drill
