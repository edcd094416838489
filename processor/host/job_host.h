#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/service/node.h"
#include "base/service/service.h"
#include "processor/host/handover/flink_fence.h"
#include "processor/host/handover/handover_api.h"
#include "processor/host/handover/handover_keeper.h"
#include "processor/host/link/job_scan_server.h"
#include "processor/host/routes/job_api.h"
#include "processor/host/run/job_mover.h"
#include "processor/host/run/job_scheduler.h"
#include "processor/host/run/job_view.h"
#include "processor/host/table/job_tables.h"

namespace weir::processor::host {

/// The service for jobs: follows `__weir_jobs`, and passes its records and changes of leadership to the parts that
/// decide (README.md). The node that leads a job's home runs it, so it moves with that leadership and continues from
/// its last checkpoint. A node that was deposed without noticing (paused or cut off) cannot write more rows, because
/// its successor raises the writer's epoch. Every node can show the jobs and take commands. Lives on the event loop.
class JobHost final : public service::Service, private service::StateLog::Follower {
 public:
  /// Leaders of input partitions read the records for a job if there are at least so many bytes at a time.
  static constexpr size_t kScanBytesMin = 64 << 10;
  /// `state_dir` is emptied when the first job starts, and holds the state that jobs keep on disk; without it, they
  /// cannot.
  JobHost(service::Node& node, const processor::JobThreads::Make& make_thread, std::string state_dir = "",
          size_t scan_bytes_min = kScanBytesMin);
  ~JobHost() override;

  /// These are called before start(). Without file access, jobs get no secrets, and no list of exempt jobs is kept.
  void set_watcher(JobWatcher& watcher);
  void set_script_trial(ScriptTrial trial) { scripts_.trial = std::move(trial); }
  void set_judge(JobJudge judge) { api_.judge = std::move(judge); }
  void set_file_access(processor::FileAccess access);

  void add_routes(service::RouteTable& routes) override { api_.add_routes(routes), handover_api_.add_routes(routes); }
  void start() override;
  /// Checkpoints the running jobs and ends them here; the next leader continues them.
  void stop(std::function<void()> done) override;
  void add_jobs(service::JobsView& out) override { out = view(); }
  void check_invariants() const override { table_.check_invariants(); }
  void add_findings(service::Findings& out) override;
  void add_losses(std::vector<service::Loss>& out) override { scheduler_.add_losses(out); }
  void add_usage(std::vector<service::Usage>& out) override { scheduler_.add_usage(out); }

  /// Whether the watcher has been told of every job that `__weir_jobs` has before this offset.
  bool has_told_watcher(Offset end) const { return log_->replayed_offset() >= end && scripts_.all_compiled(); }
  service::JobsView view();
  struct Scripts {
    std::vector<std::string> trusted;  // the user's own, then those of super users and the cluster
    std::vector<OthersJob> others;
  };
  /// The scripts that have compiled, without their passwords, of the jobs that the user may see.
  Scripts scripts(const auth::Rights& rights) const;
  /// Null if the user sees no such job, or its script has not been compiled yet.
  const Result<ScriptPtr>* script_of(const std::string& job, const auth::Rights& rights) const;
  /// Whether another job writes to the topic, too.
  bool shares_output(const std::string& job, const std::string& topic) const;
  /// Those of its owner. Precondition: the job exists.
  auth::Rights rights_of_job(const std::string& job) const {
    return service::rights_of(node_, table_.find(job)->definition.owner);
  }
  const ScriptTrial& script_trial() const { return scripts_.trial; }
  const processor::FileAccess& file_access() const { return scheduler_.file_access; }
  CheckpointLog& checkpoints() { return store_; }
  /// Empty unless the job has one, and this node serves its home.
  std::optional<Buffer> last_checkpoint(const std::string& job);
  const JobTable& table() const { return table_; }

 private:
  static constexpr uint64_t kShrinkBytes = 64 << 20;

  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void on_replayed() override;
  void on_elected() override { elected_ = true; }
  void on_lead() override;
  void on_resigned() override;
  void write_state(std::function<void(Status)> done) override;
  void on_shrunk() override { store_.on_shrunk(); }
  void act();
  void act_soon();
  void sweep();
  void on_home_served(HomeId home);
  void on_home_lost(HomeId home);
  void tick();
  void forget_secrets();
  void close();
  void catch_up(const std::function<void(bool)>& done);
  bool is_current();
  std::optional<JobScanServer::Script> script_to_scan(const std::string& job_id);

  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  const std::unique_ptr<service::StateLog> log_;
  const std::shared_ptr<processor::JobThreads> threads_;
  JobTable table_;
  ForeignParts foreign_{node_.runtime, *partitions_};
  const JobStore::Shared shared_{node_, *log_, table_, foreign_};
  JobHomes homes_;
  JobStore& store_ = homes_.main();
  JobScripts scripts_;
  JobScheduler scheduler_;
  JobPlacer placer_{node_, *log_, table_, scripts_, store_};
  JobMover mover_{shared_, homes_, scheduler_};
  JobScanServer scans_;  // for jobs that run elsewhere
  JobApi api_;
  HandoverKeeper handovers_{node_.runtime, *log_, table_};
  HandoverApi handover_api_{{node_, *partitions_, table_, scripts_, scheduler_, api_}};
  FlinkFence fence_{node_.runtime, table_, [this](const auto& done) { catch_up(done); }};
  Subscription metadata_changed_;  // from start() to close()
  std::map<std::string, RowRates> rates_;
  bool elected_ = false;  // it decides once log_->leads()
  bool changed_ = false;  // there are new records that call for action
  bool to_correct_ = false, to_sweep_ = false;
  std::function<void()> stopped_;  // set while it stops
  Offset end_to_reach_ = INT64_MAX;
  MonoTime current_until_;
  Offset secrets_end_ = 0;  // the passwords of jobs that are gone lie before it
  MonoTime next_forgetting_{};
  io::Timer tick_timer_{[this] { tick(); }};
  io::Timer act_timer_{[this] { act(); }};
  io::Timer stop_timer_{[this] { close(); }};
};

}  // namespace weir::processor::host
