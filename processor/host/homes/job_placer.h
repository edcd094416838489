#pragma once
#include <map>
#include <string>

#include "processor/host/homes/job_spread.h"
#include "processor/host/homes/job_store.h"
#include "processor/host/table/job_scripts.h"

namespace weir::processor::host {

/// Gives new jobs their homes, begins and ends moves, and keeps the nodes even. Only the leader of `__weir_jobs` does
/// that, so these decisions have one order. Lives on the event loop.
class JobPlacer {
 public:
  /// Jobs are moved for balance only after leaders have not changed for this long, which is more than a node that has
  /// returned needs to get its partitions back.
  static constexpr Duration kCalm = std::chrono::seconds(60);

  JobPlacer(service::Node& node, service::StateLog& log, const JobTable& table, const JobScripts& scripts,
            const JobStore& main)
      : node_(node), log_(log), table_(table), scripts_(scripts), main_(main) {}

  /// Called when the table or the metadata has changed.
  void look();
  /// Called every second.
  void tick();
  void on_resigned();
  /// Takes a record "safe/NODE", which a node repeats while it is in safe mode.
  void on_safe_mode(const std::string& node, WallMillis said_ms);
  /// The message that moves a job to `node`, or else to the emptiest one. On any node. Errors: invalid_argument,
  /// already_exists.
  Result<JobMove> plan_move(const JobDefinition& job, std::optional<BrokerId> node) const;

 private:
  struct Pending {
    std::optional<JobPlacement> placement;  // none: it is deleted
    bool failed = false;
  };
  JobSpread::Leaders leaders() const;
  JobSpread spread() const;
  bool awaits_topic();
  void create_topic();
  void advance(const std::string& job_id, const JobPlacement& now);
  bool may_move(const JobDefinition& job) const;
  void balance();
  void write(const std::string& job_id, const std::optional<JobPlacement>& placement);

  service::Node& node_;
  service::StateLog& log_;
  const JobTable& table_;
  const JobScripts& scripts_;
  const JobStore& main_;
  std::map<std::string, Pending> pending_;      // by job id: written, and not replayed yet
  std::map<std::string, MonoTime> safe_until_;  // by node
  std::optional<MonoTime> topic_asked_;
  JobSpread::Leaders last_leaders_;
  size_t last_up_ = 0;
  MonoTime calm_since_;
  Lifetime term_;
};

}  // namespace weir::processor::host
