#pragma once
#include "processor/job/core/job_position.h"
#include "processor/job/job_changes.h"
#include "processor/job/job_start.h"

namespace weir::processor {

/// Drives one JobCore: reads its inputs from a Source, hands its rows to a Sink, keeps its checkpoints in a
/// CheckpointStore. It decides the job's state and gives the core its work; everything else is decided by its parts.
/// Rows are written exactly once because the core is deterministic (output_writer.h, job_changes.h).
///
/// Runs on one runtime (a worker's thread, or the simulator's); every call and callback is on it. After an exception it
/// can only be destroyed.
class JobRunner final : private RunContext {
 public:
  using RunContext::Restart;
  /// Called on the runtime; must return quickly.
  struct Observer {
    std::function<void(const JobInfo&)> on_state;
    std::function<void(const Restart&)> on_restart;
  };

  JobRunner(io::Runtime& on, std::string job_id, std::shared_ptr<const CompiledJob> compiled, Source& source,
            Sink& sink, CheckpointStore& store, JobRunnerOptions with = {}, Observer observer = {});
  ~JobRunner();

  /// Starts a new job, or continues one that has a checkpoint in the store. Call once.
  void start();
  /// Stops reading, finishes writing pending rows, and checkpoints. While the job is starting: lets it begin paused.
  /// info() shows the pause once all part files are published.
  void pause();
  void resume();
  /// Tells the job that the cluster's level has risen.
  void set_level(WeirVersion level);
  /// Pauses at a point where the outputs have exactly the rows of the records that were read. Calls `done` when a new
  /// checkpoint of that point is durable.
  void hold(const std::function<void(Status)>& done);
  /// Takes a checkpoint now; calls `done` when it is durable.
  void savepoint(std::function<void(Status)> done) { checkpoints_.savepoint(std::move(done)); }
  /// Stops for good and deletes the checkpoint. Rows already written stay.
  void drop(std::function<void()> done);

  using RunContext::state;
  JobPosition position() const { return core->position(); }
  JobInfo info() const;

 private:
  void fail(const Error& error, std::optional<BrokenRecord> broken = std::nullopt) override;
  void restart(const Restart& restart) override;
  void request(Change change) override { changes_.request(std::move(change)); }
  void warn(const std::string& text);
  void on_started() override;
  void on_records() override;
  void on_acknowledged() override;
  void on_confirmed() override;
  void on_checkpoint(bool last) override;

  void set_state(JobState s);
  void fail_at_record(const Error& error);
  void process(const InputReader::Round& round);
  bool advance();
  bool give_waiting_rows();
  void end_barrier();
  void send_more();
  void give_early_rows();
  void maybe_finish();
  void report_own_memory() const;

  CheckpointStore& store_;
  const Observer observer_;
  const uint64_t host_ = runtime.random().next();  // so that the parts and folders of different hosts never meet
  InputReader inputs_;
  JournalWriter journal_{*this, store_, host_ ^ uint64_t{1} << 63};  // far from the parts of checkpoints
  OutputWriter outputs_;
  CheckpointWriter checkpoints_{*this, store_, inputs_, outputs_, host_};
  JobChanges changes_{*this, inputs_, outputs_, checkpoints_};
  JobStart start_{*this, store_, inputs_, outputs_, checkpoints_};
  JobInfo info_;  // what none of the parts knows
  bool pause_wanted_ = false, caught_up_ = false, has_read_ = false;
  bool sending_ = false;        // send_more() has been posted
  Duration checkpoint_wait_{};  // before the next round, if a checkpoint is being written then
  io::Timer checkpoint_wait_timer_{guard([this] { on_records(); })}, early_timer_{[this] { give_early_rows(); }};
};

}  // namespace weir::processor
