#pragma once
#include <map>
#include <set>
#include <unordered_set>

#include "base/metrics/recent_latency.h"
#include "processor/job/journal_writer.h"
#include "processor/job/output_commits.h"
#include "processor/job/run_context.h"
#include "processor/sink.h"

namespace weir::processor {

/// Decides which rows of a job go to its sink: each exactly once. After a restart the core produces the same rows again
/// with the same sequences, and those that an output partition already has are skipped. Joins of tables give the same
/// rows in another order: those are known by their contents.
class OutputWriter {
 public:
  OutputWriter(RunContext& run, Sink& sink, JournalWriter& journal)
      : run_(run), sink_(sink), journal_(journal), topics_(run.job->outputs.size()) {}
  void close() { sink_.close(); }
  /// Rows wait for it.
  JournalWriter& journal() { return journal_; }
  OutputCommits& commits() { return commits_; }

  /// Its part of a checkpoint (state/format.md). That of another job, `writer`, is passed over. False: it does not fit.
  void save(StateWriter& out) const;
  bool load(StateReader& in, uint8_t version, const CompiledJob* writer);
  /// Takes the outputs over from earlier hosts. It waits out errors that may pass, with growing pauses.
  void open(std::function<void()> done);
  /// Called when the job's start is durable.
  void begin();
  /// Writes the rows that the core has ready. `arrived`: when their input records did.
  void emit(MonoTime arrived);

  /// How many rows each output has had from this host, and whether the sink has acknowledged those.
  std::vector<int64_t> emitted() const;
  bool acknowledged(const std::vector<int64_t>& emitted) const;
  /// Whether all rows that earlier hosts wrote were produced again.
  bool replayed();
  /// Rows that earlier hosts wrote after the checkpoint cannot be produced again. New rows are numbered after them, and
  /// the windows that they belong to are not written a second time.
  void give_up_replay();
  /// Whether rows in kUnorderedLane have still to be produced again. If the inputs were `read_again`, none has: such
  /// rows follow from an order of the records that has not repeated.
  bool awaits_unordered_rows(bool read_again);
  /// What the sink waits for takes the place of `info.wait`.
  void add_to(JobInfo& info) const;

 private:
  struct Topic {
    Uuid id;
    std::string header;                          // kJobHeader of this host's rows
    std::vector<Offset> positions;               // for each partition that rows go to: later rows lie at or above it
    std::vector<WrittenRows> already_written;    // in each partition, by earlier hosts
    std::map<int64_t, int64_t> highest_written;  // by earlier hosts; by lane
    // In each partition, the hashes of the rows in kUnorderedLane that earlier hosts wrote after the checkpoint and
    // this one has not produced yet.
    std::vector<std::unordered_multiset<uint64_t>> unordered;
    // Set by give_up_replay(): windows of which each partition has rows under other sequences. They are not written
    // again. Part of the checkpoint until the partition gets a row of a later window.
    std::vector<WrittenRows> closed;
    int64_t emitted_rows = 0;  // by this host
    int64_t acknowledged_rows = 0;
    std::set<int64_t> open;  // the first row number of each unacknowledged append
  };
  /// Rows on their way to a partition.
  struct Append {
    size_t output, partition;
    int64_t first_number, rows;
    size_t bytes;
    MonoTime arrived;
  };

  void open(size_t output);
  std::string header_of(size_t output) const;
  void take_over();
  void on_taken_over(std::vector<std::vector<WrittenRows>> written);
  void back_off(service::JobWait wait, std::function<void()> again);
  bool is_written(Topic& out, size_t partition, const OutputRow& row) const;
  void send(const Append& append, std::vector<OutputRow> rows);
  void on_appended(const Append& append, const Result<Offset>& end);
  const Table& table(size_t output) const { return run_.job->outputs[output].table; }

  RunContext& run_;
  Sink& sink_;
  JournalWriter& journal_;
  OutputCommits commits_{run_, sink_, journal_};
  std::vector<Topic> topics_;
  bool replayed_ = false;
  mutable metrics::RecentLatency latency_;
  // While open() is under way:
  std::function<void()> opened_;
  size_t awaited_ = 0;  // outputs
  std::optional<service::JobWait> wait_;
  Duration pause_{};
  std::vector<std::function<void()>> again_;  // after the pause
  io::Timer pause_timer_{[this] {
    for (auto& task : std::exchange(again_, {})) task();
  }};
};

}  // namespace weir::processor
