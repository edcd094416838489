#pragma once
#include <deque>

#include "processor/job/fetch_turns.h"
#include "processor/job/run_context.h"
#include "processor/job/values_source.h"

namespace weir::processor {

/// Decides what a job fetches from its inputs, and when the core gets it. What it finds changed about a topic, it
/// requests as a Change.
class InputReader {
 public:
  InputReader(RunContext& run, Source& source);
  void close() { source_.close(); }
  TableCopies& copies() { return source_.copies; }

  /// Its part of a checkpoint (state/format.md). fit_core() follows when the core is restored. False: it does not fit.
  void save(StateWriter& out) const;
  bool load(StateReader& in, uint8_t version);
  bool fit_core();
  /// Looks up an input's topic, and waits for it if it does not exist. Several topics count as one, which grows with
  /// each new one, and has another id while a deletion is not adopted.
  void describe(size_t input, bool to_begin, const std::function<void(TopicBounds)>& done);
  /// Begins with a topic, for which the core has the partitions.
  void begin(size_t input, const TopicBounds& topic);
  /// Makes the topic's current state the input: new partitions are read from their beginning, and so are all partitions
  /// of a recreated topic, unless a restore has brought it back.
  void adopt(size_t input, const TopicBounds& topic);
  /// Continues behind records that are lost.
  void skip(const RunContext::Change& lost);
  /// Fail a job that could not continue and still write each row exactly once.
  void fail_recreated(size_t input);
  void fail_lost(const RunContext::Change& lost);

  void fetch_all();
  /// Offers again what was fetched while the core could not take it, and fetches more.
  void release_held();
  /// Counts the silence of all partitions from now.
  void end_pause();
  struct Round {
    std::vector<FetchedBatches> fetched;
    MonoTime arrived;
  };
  /// What the core is to take now. note_read() follows when it has.
  Round take_round();
  void note_read(const Round& round);
  /// Finds out whether the topic has grown or was recreated.
  void look(size_t input);
  /// Updates the lag without fetching.
  void follow_ends();
  /// Finds out where the logs of these inputs really end, with the records of open transactions. `done` is told whether
  /// that has succeeded.
  void find_log_ends(const std::vector<size_t>& inputs, const std::function<void(bool)>& done);

  bool was_missing(size_t input) const { return topics_[input].was_missing; }
  bool is_deleted(size_t input, size_t partition) const { return topics_[input].parts[partition].deleted; }
  bool is_recreated(size_t input, const Uuid& id) const;
  /// Whether the topic has fewer partitions than in the checkpoint, so that this node's metadata is out of date.
  bool is_stale(size_t input, const TopicBounds& topic) const;
  /// Whether the partition is at its end, and has had no new records for so long.
  bool is_silent(size_t input, size_t partition, Duration wait) const;
  /// Whether the partition is known to have records that the core will get, and has not got yet.
  bool has_unread(size_t input, size_t partition) const;
  /// Whether the core has all records that the partition is known to have. Not while it cannot be read.
  bool is_at_end(size_t input, size_t partition) const;
  /// Whether everything that earlier hosts can have read was read.
  bool has_read_again() const;
  int64_t lag() const;
  /// About how much memory its fetches take.
  size_t read_ahead_bytes() const { return turns_.bytes(); }
  void add_to(JobInfo& info) const;

 private:
  struct Partition {
    bool fetching = false;
    bool lost = false;  // the next offset is not in the log: nothing is fetched until a change has dealt with it
    uint32_t life = 0;  // changes with the log behind the partition, so that results of older fetches are dropped
    MonoTime waiting_since{};
    Offset next_fetch = 0, high_watermark = 0;
    Offset log_end = 0;                            // as find_log_ends() has seen it since the last fetch
    bool is_ahead = false;                         // in event time, so it is not read until the others have caught up
    int64_t watermark = INT64_MIN, stride_ms = 0;  // after its last round, and how far that round has moved it
    Offset replay_end = 0;                         // earlier hosts cannot have read past this
    std::optional<Offset> fork{};                  // records from here on wait until the job has passed its next fork
    WallMillis read_timestamp = -1;
    BrokerId scanned_by = kNoBroker;
    bool scan_refused = false;           // another node gave rows that make no sense
    std::vector<FetchedBatches> held{};  // not in the core yet
    WallMillis fetched_ms = 0;           // when these came
    WallMillis due_ms = 0;               // with 'scan.delay': when the first of these is old enough
    OriginPtr origin{};
    bool deleted = false;  // with its topic; the core has it as idle
  };
  struct Topic {
    Uuid id;
    size_t partitions = 0;  // in the topic; the core may have more, which ended with an earlier topic of this name
    bool missing = false, was_missing = false, describing = false;
    std::vector<Partition> parts;
    int64_t lead_max = INT64_MAX;  // A partition with a backlog waits while its watermark lies beyond this.
  };
  /// A partition with records that the core may take.
  struct Arrival {
    size_t input, partition;
    MonoTime at;
  };

  void fetch(size_t input, size_t partition);
  bool needs_fetch(size_t input, size_t partition) const;
  void give_turns();
  void on_turn_overdue();
  void begin_fetch(size_t input, size_t partition, size_t bytes);
  void count_held(size_t input, size_t partition);
  void on_fetched(size_t input, size_t partition, Result<Source::Batches> result);
  std::optional<Offset> fork_in(size_t input, size_t partition) const;
  void end_at_fork(Partition& partition, Source::Batches& batches);
  bool hold(size_t input, size_t partition, Source::Batches batches);
  void offer(size_t input, size_t partition);
  void take_soon(size_t input, size_t partition);
  std::vector<FetchedBatches> take_aged(size_t input, size_t partition);
  TopicBounds in_own_order(size_t input, const TopicBounds& found) const;
  void adopt_topics(size_t input, const TopicBounds& found);
  void look_at_topics(size_t input);
  bool has_several(size_t input) const { return table(input).source.topics != TopicChoice::one; }
  PartitionOrigin origin(size_t input, size_t partition) const;
  /// Calls `take` with each of the input's partitions and its present bounds, and then `done`.
  void ask_for_bounds(size_t input, const std::function<void(Partition&, const PartitionBounds&)>& take,
                      const std::function<void(Status)>& done);
  int64_t next_watermark(size_t input) const;
  void follow_leads();
  bool leads_too_far(size_t input, size_t partition) const;
  void leave_in_log(size_t input, size_t partition);
  void blame_slowest(StepHold& hold) const;
  void describe_again(size_t input);
  void find_what_is_left(size_t input, size_t partition);
  bool must_wait(size_t input, size_t partition) const;
  int64_t lag(size_t input, size_t partition) const;
  size_t round_bytes() const;
  size_t fetch_bytes() const;
  size_t partition_count() const;
  const Table& table(size_t input) const { return run_.job->inputs[input].table; }
  const PartitionProgress& progress(size_t input, size_t partition) const {
    return run_.core->partitions(static_cast<int>(input))[partition];
  }

  RunContext& run_;
  std::vector<Topic> topics_;
  Source& cluster_;
  ValuesSource source_;
  std::deque<Arrival> arrivals_;
  FetchTurns turns_;  // partitions that lag take turns
  io::Timer delay_timer_;
  io::Timer turn_timer_{[this] { on_turn_overdue(); }};
};

}  // namespace weir::processor
