#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/service/loss_tally.h"
#include "base/util/lifetime.h"
#include "processor/host/homes/job_homes.h"
#include "processor/host/run/job_losses.h"
#include "processor/host/run/job_progress.h"
#include "processor/host/run/running_job.h"
#include "processor/host/run/status_writer.h"
#include "processor/host/table/job_scripts.h"

namespace weir::processor::host {

/// Decides what runs on this node, and writes the statuses. A job runs while the node serves its home. Lives on the
/// event loop.
class JobScheduler {
 public:
  struct Parts {
    service::Node& node;
    service::Partitions& partitions;
    service::StateLog& log;
    JobTable& table;
    JobHomes& homes;
    const JobScripts& scripts;
    std::shared_ptr<processor::JobThreads> threads;
    std::function<void()> on_left;  // a job has stopped for its move
  };
  /// See JobHost for `state_dir` and `scan_bytes_min`.
  JobScheduler(Parts parts, std::string state_dir, size_t scan_bytes_min);

  /// Set before the node starts.
  processor::FileAccess file_access;

  /// Starts, pauses, resumes and ends jobs as the table says, and stops those whose owner lacks a right.
  void reconcile();
  /// Called every second: writes down what has changed in the running jobs.
  void tick();
  /// Has the job take a checkpoint if it runs. False if it does not, and is not about to.
  bool checkpoint(const std::string& name);
  /// Starts no more jobs, and calls `done` when the running ones have taken a checkpoint.
  void drain(const std::function<void()>& done);
  /// Ends the runs of a home that this node no longer serves.
  void end_home(HomeId home);
  /// Ends all runs, and waits for their threads.
  void close();
  /// Takes a record "status/NAME". Errors: malformed.
  Status on_status(const std::string& name, const std::optional<ConstBytes>& value);
  bool runs(const std::string& job_id) const;
  /// Where this node has stopped the job for that attempt of a handover; null if it has not.
  const processor::JobPosition* held_position(const std::string& name, const std::string& attempt) const;
  /// Asks a job that runs here how far it has come. `done` is not called if it does not, or is starting.
  void position(const std::string& name, const std::function<void(const processor::JobPosition&)>& done);

  /// The fault scope for work on a job, on any node. When it fails, this attempt of the job is marked as failed.
  std::shared_ptr<service::FaultScope> make_scope(const JobDefinition& job, const std::string& work = "");
  /// The status of a job whose node is in safe mode.
  JobStatus stopped_status(const JobDefinition& job) const;

  /// For the diagnosis, about the jobs that run here.
  void add_usage(std::vector<service::Usage>& out) const;
  void add_losses(std::vector<service::Loss>& out) const { losses_.add_to(out, loop_.wall_now()); }

 private:
  struct Hold {
    std::string attempt;  // Names the attempt to hand the job over.
    MonoTime gives_up_at;
    std::optional<processor::JobPosition> position{};
  };
  /// One attempt of a job.
  struct Slot {
    std::string id;
    int64_t attempt = 0;
    HomeId home = kMainHome;
    std::optional<MonoTime> leaves_at;  // when it stops for a move, with or without a new checkpoint
    std::unique_ptr<RunningJob> running;
    int64_t replacements = 0;       // counts up to the script that runs, or has run last
    bool is_ending_script = false;  // that run has been asked to end with a checkpoint
    int64_t cleared = 0;            // The checkpoint covers all rows of the script before this replacement.
    bool over = false;              // it has finished or failed here
    std::vector<processor::RecordRange> left_out;   // records that failed it here and are skipped (ignore_errors)
    MonoTime not_before;                            // earliest start, after a restart
    std::map<std::string, int64_t> refused_before;  // JobStatus::refused_rows(), before its present run
    std::string written;                            // the last status, without its time
    JobLosses losses{};
    JobProgress progress{};
    std::optional<std::string> restart_reason{};  // why its last run could not continue
    std::optional<Hold> hold{};
  };
  void end_slots(const std::function<bool(const std::string&, const Slot&)>& ends);
  void end_replaced_script(Slot& slot);
  void leave(const JobDefinition& job, Slot& slot, HomeId to);
  void hold(const JobDefinition& job, Slot& slot, const std::string& attempt);
  bool is_over(const JobDefinition& job) const;
  std::string lacking(const JobDefinition& job) const;
  void stop_for_right(const JobDefinition& job, Slot& slot, const std::string& right);
  void run(const JobDefinition& job, const CompiledScript& script, Slot& slot);
  void on_info(const std::string& name, processor::JobInfo info);
  void on_restart(const std::string& name, const processor::JobRunner::Restart& why);
  void blame(const JobDefinition& job, const std::string& why, const std::function<void()>& done);
  JobStatus without_runner(const JobDefinition& job, JobState state) const;
  JobStatus failure(const JobDefinition& job, const std::string& why) const;
  void report(Slot& slot, JobStatus status);

  const Parts parts_;
  io::Runtime& loop_;
  const std::string state_dir_;
  const size_t scan_bytes_min_;
  JobScanClient leaders_;  // Talks to the leaders of the input partitions.
  bool state_dir_cleared_ = false, draining_ = false;
  std::map<std::string, Slot> slots_;                       // by the job's name
  StatusWriter statuses_{loop_, parts_.log, parts_.table};  // for all homes but kMainHome
  service::LossTally losses_{parts_.node.node_id()};
  io::Timer restart_timer_{[this] { reconcile(); }};
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
