#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/io/runtime.h"
#include "base/metrics/recent_latency.h"
#include "processor/job/job_core.h"
#include "processor/job/job_info.h"
#include "processor/job/values_source.h"
#include "processor/sink.h"
#include "processor/source.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor {

struct JobRunnerOptions {
  JobCoreOptions core;
  Duration checkpoint_interval = std::chrono::seconds(10);  // unless the script sets
                                                            // 'execution.checkpointing.interval'
  size_t fetch_bytes = 1 << 20;                             // per partition and fetch
  int64_t unacknowledged_rows_max = 50'000;                 // reading stops above this
  Duration retry_delay = std::chrono::milliseconds(200);
  bool skip_lost = false;  // continue after missing records instead of failing
  std::string state_dir;   // for state on disk; empty: there is no disk
};

/// Drives one JobCore: reads its inputs from a Source, hands its rows to a Sink, keeps its checkpoints in a
/// CheckpointStore. Runs on one runtime (a worker's thread, or the simulator's); every call and callback is on it.
///
/// Exactly once by determinism: the first checkpoint holds the start and end offsets and is durable before the first
/// record is read; a later one is written once the sink has acknowledged all rows before it. After a restart the same
/// rows are produced again with the same sequences, and those that an output partition already has are skipped. Joins
/// of tables give the same rows in another order: those are known by their contents.
///
/// Changes that depend on time and affect the rows (a partition becomes idle or active again, an input gains partitions
/// or is recreated, the clock lets windows over processing time fire, keys expire) are applied at a barrier: no records
/// enter the core, and no row that depends on the change is written, until a checkpoint with the change is durable.
/// After a restart such changes wait until every row that an earlier host wrote has been produced again.
class JobRunner {
 public:
  /// Why this runner stopped although the job has not failed: a new runner continues from the last checkpoint, if the
  /// job still belongs on this host.
  struct Restart {
    std::string why;
    std::optional<RecordRange> skip;  // for JobCoreOptions::skip of the new runner
  };
  /// Called on the runtime; must return quickly.
  struct Observer {
    std::function<void(const JobInfo&)> on_state;
    std::function<void(const Restart&)> on_restart;
  };

  JobRunner(io::Runtime& runtime, std::string id, std::shared_ptr<const CompiledJob> job, Source& source, Sink& sink,
            CheckpointStore& store, JobRunnerOptions options = {}, Observer observer = {});
  ~JobRunner();

  /// Starts a new job, or continues one that has a checkpoint in the store. Call once.
  void start();
  /// Stops reading, finishes writing pending rows, and checkpoints. While the job is starting: lets it begin paused.
  void pause();
  void resume();
  /// Takes a checkpoint now; calls `done` when it is durable.
  void savepoint(std::function<void(Status)> done);
  /// Stops for good and deletes the checkpoint. Rows already written stay.
  void drop(std::function<void()> done);

  JobState state() const { return state_; }
  JobInfo info() const;

 private:
  struct InputPartition {
    bool fetching = false;
    bool lost = false;  // the next offset is not in the log: nothing is fetched until a change has dealt with it
    uint32_t life = 0;  // changes with the log behind the partition, so that results of older fetches are dropped
    MonoTime waiting_since;
    Offset next_fetch = 0;
    Offset high_watermark = 0;
    Offset replay_end = 0;  // earlier hosts cannot have read past this
    WallMillis read_timestamp = -1;
    BrokerId scanned_by = kNoBroker;
    bool scan_refused = false;         // another node gave rows that make no sense
    std::vector<FetchedBatches> held;  // not in the core yet
    WallMillis fetched_ms = 0;         // when these came
    WallMillis due_ms = 0;             // with 'scan.delay': when the first of these is old enough
  };
  struct InputTopic {
    Uuid id;
    size_t partitions = 0;  // in the topic; the core may have more, which ended with an earlier topic of this name
    bool missing = false;
    bool describing = false;
    MonoTime next_look;
    std::vector<InputPartition> parts;
  };
  /// A partition with records that the core may take.
  struct Arrival {
    size_t input, partition;
    MonoTime at;
  };
  struct OutputTopic {
    Uuid id;
    std::vector<Offset> positions;               // for each partition that rows go to: later rows lie at or above it
    std::vector<WrittenRows> already_written;    // in each partition, by earlier hosts
    std::map<int64_t, int64_t> highest_written;  // by earlier hosts; by lane
    // In each partition, the hashes of the rows in kUnorderedLane that earlier hosts wrote after the checkpoint and
    // this one has not produced yet.
    std::vector<std::unordered_multiset<uint64_t>> unordered;
    int64_t emitted_rows = 0;  // by this host
    // Set by give_up_replay(): windows of which each partition has rows under other sequences. They are not written
    // again. Part of the checkpoint until the partition gets a row of a later window.
    std::vector<WrittenRows> closed;
    int64_t acknowledged_rows = 0;
    std::set<int64_t> open;  // the first row number of each unacknowledged append
  };
  /// Rows on their way to a partition.
  struct Append {
    size_t output;
    PartitionId partition;
    int64_t first_number, rows;
    MonoTime arrived;  // when their input records arrived
  };
  struct Snapshot {
    Buffer bytes;
    PartList parts;
    std::vector<NewParts::Part> missing;  // parts that the store does not have yet
    size_t missing_written = 0;
    int64_t bytes_written = 0;
    std::vector<int64_t> numbers;  // rows up to these must be acknowledged before it is written
    MonoTime taken;
  };
  /// The last checkpoint or a savepoint, as it comes from the store.
  struct StoredCheckpoint {
    Buffer bytes;
    std::string job_id;                         // that wrote it
    std::shared_ptr<const CompiledJob> writer;  // of a savepoint
    PartList list;
    std::vector<Buffer> parts;  // of the state, as far as they were read
    size_t files = 0;           // that were restored
    size_t file_parts = 0;      // of the next one

    /// Null after the last one.
    const PartRef* next_part();
  };
  /// A change that depends on time and must become part of the job's state.
  struct Change {
    enum class Kind { idle, active, topology, lost, clock, expiry } kind;
    size_t input = 0, partition = 0;
    TopicBounds bounds;      // topology
    Offset next_offset = 0;  // lost
  };

  // --- start (job_start.cc)
  void on_checkpoint_read(Result<std::optional<Buffer>> read);
  void begin_with(StoredCheckpoint checkpoint);
  void begin_with_savepoint(const std::string& name);
  void read_parts(std::shared_ptr<StoredCheckpoint> from);
  void fail_without_part(const StoredCheckpoint& from, const Error& why);
  Status take_part(StoredCheckpoint& from, Buffer part);
  Status restore(StoredCheckpoint& from);
  void describe_inputs();
  void describe_input(size_t input);
  void on_described(size_t input, TopicBounds bounds);
  void begin_input(size_t input, const TopicBounds& bounds);
  void meet_input_again(size_t input, const TopicBounds& bounds);
  void open_outputs();
  void open_output(size_t output);
  void on_opened(size_t output, const Sink::Topic& topic);
  void take_outputs_over();
  void on_taken_over(std::vector<std::vector<WrittenRows>> written);
  void begin();
  void run();
  // --- changes (job_changes.cc)
  void check_idle();
  void look_for_partitions();
  void follow_ends();
  void describe_again(size_t input);
  void find_what_is_left(size_t input, size_t partition);
  void fail_recreated(size_t input);
  void fail_lost(const Change& lost);
  void follow_clock();
  void watch_clock();
  void watch_expiry();
  void give_early_rows();
  void request(Change change);
  void apply_changes();
  void adopt(size_t input, const TopicBounds& bounds);
  void end_barrier();
  bool replayed(size_t output) const;
  bool replayed();
  bool replay_is_cut_short() const;
  void give_up_replay();
  bool awaits_unordered_rows();
  // --- reading and writing
  void fetch(size_t input, size_t partition);
  void fetch_all();
  void on_fetched(size_t input, size_t partition, Result<Source::Batches> result);
  bool hold(size_t input, size_t partition, Source::Batches batches);
  bool holds(size_t input, size_t partition) const;
  void bring_on(size_t input, size_t partition);
  bool awaits_age(size_t input, size_t partition) const;
  std::vector<FetchedBatches> take_aged(size_t input, size_t partition);
  void release_held();
  void take_soon(size_t input, size_t partition);
  void take_held();
  void process(const std::vector<FetchedBatches>& fetched, MonoTime arrived);
  size_t round_bytes() const;
  size_t fetch_bytes() const;
  void send_more();
  void on_all_sent();
  void emit(MonoTime arrived);
  bool is_written(OutputTopic& out, size_t partition, const OutputRow& row);
  void on_appended(const Append& append, Result<Offset> end);
  void take_checkpoint();
  void take_snapshot();
  void write_checkpoint_if_covered();
  void write_next_part();
  void on_checkpoint_written(const Status& written);
  void maybe_finish();
  int64_t partition_lag(size_t input, size_t partition) const;
  int64_t input_lag() const;
  void set_state(JobState s);
  bool ended() const {
    return over_ || state_ == JobState::failed || state_ == JobState::dropped || state_ == JobState::finished;
  }
  void fail(const Error& e, std::optional<BrokenRecord> broken = std::nullopt);
  void fail_at_record(const Error& e);
  void stop_for_restart(Restart restart);
  void retry(std::function<void()> task);
  const std::string& input_topic(size_t input) const { return job_->inputs[input].table.topic; }
  const PartitionProgress& progress(size_t input, size_t partition) const {
    return core_->partitions(static_cast<int>(input))[partition];
  }
  template <class R, class F>
  auto guard(F f);
  std::function<void()> guarded(std::function<void()> task);

  io::Runtime& runtime_;
  std::string id_;
  std::shared_ptr<const CompiledJob> job_;
  ValuesSource source_;
  Sink& sink_;
  CheckpointStore& store_;
  JobRunnerOptions options_;
  Observer observer_;
  JobState state_ = JobState::created;
  WallMillis since_ms_ = 0;
  bool over_ = false;  // the job continues in another runner
  bool pause_wanted_ = false;
  std::string failure_;
  std::optional<BrokenRecord> broken_record_;
  bool state_lost_ = false, state_full_ = false;
  std::shared_ptr<DiskState> disk_;  // if the script wants one
  std::unique_ptr<JobCore> core_;
  std::vector<InputTopic> inputs_;
  std::vector<OutputTopic> outputs_;
  std::deque<Arrival> arrivals_;
  bool restored_ = false;
  bool save_first_ = false;  // a checkpoint must be durable before run()
  bool replayed_ = false;    // every row that earlier hosts wrote has been produced again
  bool caught_up_ = false;
  size_t awaited_ = 0;  // outstanding calls of the start
  int64_t unacknowledged_rows_ = 0;
  std::vector<Change> changes_;
  bool at_barrier_ = false;    // changes are being made durable: nothing enters the core
  WallMillis expired_ms_ = 0;  // when keys last expired
  // Records are missing, which fails the job once a checkpoint holds all that it has read. Resumed from an older one,
  // it would have to read again what may be missing by then, and number new rows after those it could not repeat.
  std::optional<Change> lost_;
  std::optional<Snapshot> snapshot_;
  PartList stored_parts_;  // of the last durable checkpoint
  uint64_t next_part_;     // ids of different hosts never meet
  bool writing_checkpoint_ = false;
  Duration checkpoint_wait_{};  // before the next round, if a checkpoint is being written then
  bool final_checkpoint_ = false;
  bool dirty_ = false;    // something happened since the last snapshot
  bool sending_ = false;  // send_more() has been posted
  std::vector<std::function<void(Status)>> savepoint_waiters_, savepoint_waiters_next_;
  WallMillis started_ms_ = 0, last_checkpoint_ms_ = 0;
  int64_t last_checkpoint_bytes_ = 0, checkpoints_ = 0;
  Duration last_checkpoint_duration_{};
  mutable metrics::RecentLatency emit_latency_;
  io::Timer checkpoint_timer_, idle_timer_, look_timer_, clock_timer_, expiry_timer_, early_timer_, delay_timer_,
      retry_timer_, checkpoint_wait_timer_;
  std::vector<std::function<void()>> retries_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

/// Wraps a callback so that it does nothing once the runner is destroyed or has ended.
template <class R, class F>
auto JobRunner::guard(F f) {
  return [this, alive = std::weak_ptr<int>(alive_), f = std::move(f)](R result) mutable {
    if (!alive.expired() && !ended()) f(std::move(result));
  };
}
inline std::function<void()> JobRunner::guarded(std::function<void()> task) {
  return [step = guard<int>([task = std::move(task)](int) { task(); })]() mutable { step(0); };
}

}  // namespace weir::processor
