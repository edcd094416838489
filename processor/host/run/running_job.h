#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "base/service/fault_scope.h"
#include "processor/host/link/job_bridge.h"
#include "processor/host/table/job_definition.h"
#include "processor/job/job_runner.h"
#include "processor/job/job_threads.h"
#include "processor/sinks/file_access.h"

namespace weir::processor::host {

/// One run of a job on this node: a JobRunner with its bridges, on a thread for jobs. All its work is done in the name
/// of a fault scope. Lives on the event loop, and waits for that thread only in end_now().
class RunningJob {
 public:
  struct Setup {
    service::Node& node;
    service::Partitions& partitions;
    CheckpointLog& checkpoints;
    std::shared_ptr<processor::JobThreads> threads;
    std::shared_ptr<service::FaultScope> scope;
    JobDefinition definition;
    std::shared_ptr<service::FaultScope> sink_scope{};  // the threads that write to other systems work for it
    bool calls_functions = false;                       // which may keep the thread busy for long
    ScannedJob scanned{};
    processor::FileAccess access{};
    std::vector<processor::RecordRange> left_out{};  // records that failed earlier runs and are skipped
    std::string state_dir{};
    std::function<void()> prepare{};  // called on the thread before the job starts
    /// Both are called on the event loop while the run exists, and may destroy it.
    std::function<void(processor::JobInfo)> on_info{};
    std::function<void(const processor::JobRunner::Restart&)> on_restart{};
  };
  explicit RunningJob(Setup setup);
  /// The thread destroys the runner when it gets to it.
  ~RunningJob();
  RunningJob(const RunningJob&) = delete;
  RunningJob& operator=(const RunningJob&) = delete;

  /// Has the runner destroyed before it returns.
  void end_now();
  void set_paused(bool paused);
  void set_level(WeirVersion level);
  /// `done` is called on the event loop, unless the run ends first.
  void checkpoint(const std::function<void()>& done);
  /// See JobRunner::hold(). `done` is called on the event loop, unless the run ends first, and may destroy the run.
  void hold(const std::function<void(const processor::JobInfo&)>& done);
  /// `done` is called likewise, but not while the job starts.
  void position(const std::function<void(const processor::JobPosition&)>& done);
  /// Asks the runner for its state, which goes to `on_info`. Called every second.
  void look();
  /// A function, or the wait for another system, keeps the job from pausing.
  bool pause_is_overdue() const;

 private:
  struct Link;
  struct Place;
  /// How far an output has got, and since when rows have waited for it.
  struct Progress {
    int64_t acknowledged = 0;
    std::optional<MonoTime> stuck_since;
  };
  void report(processor::JobInfo info);

  io::Runtime& loop_;
  const std::weak_ptr<processor::JobThreads> threads_;
  processor::JobThread& thread_;
  const std::shared_ptr<Link> link_;
  const std::shared_ptr<Place> place_;
  bool paused_;
  WeirVersion level_;
  std::optional<MonoTime> pause_due_, asked_;
  processor::JobInfo last_;
  std::vector<Progress> outputs_;
};

}  // namespace weir::processor::host
