#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/io/runtime.h"
#include "base/service/node.h"
#include "base/service/service.h"
#include "processor/host/exempt_jobs.h"
#include "processor/host/job_bridge.h"
#include "processor/host/job_checkpoints.h"
#include "processor/host/job_definition.h"
#include "processor/host/job_scan_client.h"
#include "processor/host/job_scan_server.h"
#include "processor/host/job_status.h"
#include "processor/host/series_tail.h"
#include "processor/job/job_runner.h"
#include "processor/job/job_threads.h"
#include "processor/sinks/file_access.h"

namespace weir::processor::host {

/// Is told about every job of the cluster, also about those that run on other nodes.
class JobWatcher {
 public:
  virtual ~JobWatcher() = default;
  virtual void on_job(const std::string& name, const processor::CompiledJob& job) = 0;
  /// It was dropped, or is about to be replaced.
  virtual void on_job_gone(const std::string& name) = 0;
};

/// A change to a job that exists.
struct JobCommand {
  enum class Kind : uint8_t { drop_job, pause_job, resume_job } kind;
  std::string name;
  ResumeOptions resume{};
};

/// Runs the cluster's jobs. `__weir_jobs` holds their definitions, statuses, checkpoints with their parts, and writers
/// ("job/NAME", "status/NAME", "checkpoint/ID", "part/ID/NUMBER", "savepoint/NAME", "writer/ID"), and the list of
/// exempt_jobs.h. The node that leads
/// it runs them, so they move with that leadership and continue from their last checkpoint. A node that was deposed
/// without noticing (paused or cut off) cannot write more rows, because its successor raises the writer's epoch. Every
/// node follows the topic, from its leader if there is no replica here, and so can show the jobs and take commands.
/// Lives on the shard's thread; the runners live on others.
class JobHost final : public service::Service, public CheckpointLog, private service::StateLog::Follower {
 public:
  /// Leaders of input partitions read the records for a job if there are at least so many bytes at a time.
  static constexpr size_t kScanBytesMin = 64 << 10;
  /// `state_dir` is emptied when the first job starts, and holds the state that jobs keep on disk; without it, they
  /// cannot.
  JobHost(service::Node& node, processor::JobThreads::Make make_thread, std::string state_dir = "",
          size_t scan_bytes_min = kScanBytesMin);
  ~JobHost() override;

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  /// Checkpoints the running jobs and ends them here; the next leader continues them. `done` is called once, later.
  void stop(std::function<void()> done) override;
  void add_jobs(service::JobsView& out) override { out = view(); }
  service::JobsView view();
  /// Handles pause_job, resume_job and drop_job on any node. The result is a sentence for
  /// the user. Errors: not_found, invalid_argument.
  void command(const JobCommand& command, std::function<void(Result<std::string>)> done);
  /// Both are called before start(). At the end, the sink becomes nullptr.
  void set_series_sink(const std::shared_ptr<service::SeriesSink>& sink) override { series_.set_sink(sink); }
  void set_watcher(JobWatcher& watcher) { watcher_ = &watcher; }
  /// Called before start(). Without it, jobs get no secrets, and the host keeps no list of exempt jobs.
  void set_file_access(processor::FileAccess access) { file_access_ = std::move(access); }

  void next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) override;
  void write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) override;
  std::optional<Buffer> last_checkpoint(const std::string& job_id) override { return checkpoints_.last(job_id); }
  Result<processor::StoredSavepoint> savepoint(const std::string& name) override;
  void write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) override;
  void read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) override;

 private:
  static constexpr uint64_t kShrinkBytes = 64 << 20;
  struct Running;
  struct Job {
    JobDefinition definition;
    std::string shown_sql;  // without passwords
    std::string status;     // the newest, written or not
    std::string written_status;
    RowRates rates;
    Result<std::vector<service::JobStepView>> plan = ErrorCode::not_found;  // an error: no node may use the script
    std::unique_ptr<Running> running;
    std::vector<processor::RecordRange> left_out;   // records that failed it here and are skipped (ignore_errors)
    MonoTime not_before;                            // earliest start, after a restart
    std::map<std::string, int64_t> refused_before;  // refused_rows(), before its present run
  };

  void finish_stop();
  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void on_replayed() override;
  void on_elected() override { leading_ = true; }
  void on_lead() override;
  void on_resigned() override;
  void write_state(std::function<void(Status)> done) override;
  void on_shrunk() override { checkpoints_.dropped_are_gone(); }
  Status apply_definition(const std::string& name, const wire::RecordView& record);
  void define(const std::string& name, std::optional<JobDefinition> definition);
  void correct(const std::string& name);
  void reconcile();
  void run(Job& job);
  void fail(const JobDefinition& job, const Error& why);
  std::string status_of(const Job& job, processor::JobInfo info, WallMillis now) const;
  void pause_or_resume(Job& job);
  void end(Job& job);
  void forget(const std::string& id);
  void forget_leftovers();
  void end_soon(Running& running);
  void restart(const std::string& name, const processor::JobRunner::Restart& restart);
  void status_changed(const std::string& name, const std::string& id, std::string status);
  void append(const std::string& key, std::optional<Buffer> value, bool compress, std::function<void(Status)> done,
              const std::string& dropped_id = {});
  void tick();
  void update_exempt_jobs(std::function<void(Status)> done = [](const Status&) {});
  void shrink_after_drops();
  void take_savepoints();
  const std::string* script_of(const std::string& id) const;
  void write_savepoints(const std::string& job_id, ConstBytes checkpoint);
  void copy_parts(std::vector<JobCheckpoints::PartName> parts, std::function<void(Status)> done);
  void announce_jobs();
  void withdraw_job(const std::string& name);

  io::Runtime& runtime_;
  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  processor::JobThreads threads_;
  JobScanClient leaders_;  // of the input partitions of jobs that run here
  JobScanServer scans_;    // for jobs that run elsewhere
  std::string state_dir_;
  bool state_dir_cleared_ = false;
  const size_t scan_bytes_min_;
  const std::unique_ptr<service::StateLog> log_;
  bool leading_ = false;  // elected; it runs the jobs once log_->leads()
  std::map<std::string, Job> jobs_;
  std::set<std::string> ended_ids_;              // of jobs that were dropped or replaced
  std::map<std::string, std::string> outdated_;  // names whose last record does not count, with the id in that record
  JobCheckpoints checkpoints_;                   // only while leading
  std::map<std::string, WriterId> writers_;      // likewise; the newest one handed out
  ExemptJobs exempt_;                            // likewise
  Offset exempt_log_start_ = 0;                  // when the list was last checked
  std::optional<processor::FileAccess> file_access_;
  bool savepoints_changed_ = false;
  MonoTime shrunk_{INT64_MIN / 2};  // when the log was last shrunk
  io::Timer tick_timer_, restart_timer_, stop_timer_;
  std::function<void()> stopped_;  // set while it stops
  bool closing_ = false;           // the threads must be done with their jobs
  SeriesTails series_;
  JobWatcher* watcher_ = nullptr;
  std::set<std::string> announced_;  // jobs that the series and the watcher know
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::host
