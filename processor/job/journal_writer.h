#pragma once
#include <deque>

#include "processor/job/run_context.h"
#include "processor/sink.h"

namespace weir::processor {

/// Stores the journal of a job's core (format.md), and holds back what depends on it. For a job without a journal it
/// does nothing.
class JournalWriter {
 public:
  /// A new journal gets ids from `first_part` on.
  JournalWriter(RunContext& run, CheckpointStore& store, uint64_t first_part)
      : run_(run), store_(store), durable_(first_part), begun_(first_part) {}

  /// Reads what earlier hosts have noted since the last checkpoint. restore() gives it to the core, once that has the
  /// checkpoint, whose journal begins at `first_part`.
  void read(const std::function<void()>& done);
  Status restore(uint64_t first_part);

  /// Begins to write the core's notes, and tells whether they are durable already.
  bool sync();
  /// After sync() has returned false: calls `task` when they are. Tasks keep their order.
  void after_sync(std::function<void()> task) {
    waiting_.emplace_back(kOpenEntry, std::move(task));
    name_entry();
  }
  /// Ends the journal of the last checkpoint, and returns where that of the next one begins.
  std::optional<uint64_t> cut();
  /// Writes the notes if there are many, and tells whether it is time for a checkpoint.
  bool relieve();

 private:
  static constexpr std::optional<uint64_t> kOpenEntry{};
  void read_next(const std::function<void()>& done);
  void end_entry();
  void name_entry();
  void write_next();
  void on_written(const Status& written);
  uint64_t end() const { return durable_ + unwritten_.size(); }

  RunContext& run_;
  CheckpointStore& store_;
  std::vector<uint64_t> stored_ids_;
  std::vector<Buffer> stored_;
  std::deque<Buffer> unwritten_;  // the first one is on its way
  uint64_t durable_;              // the id behind the durable parts
  uint64_t begun_;                // the first id since the last cut()
  size_t bytes_ = 0;              // since then, before compression
  // With the id up to which they need the journal; kOpenEntry: they need notes that are still in the core.
  std::deque<std::pair<std::optional<uint64_t>, std::function<void()>>> waiting_;
};

}  // namespace weir::processor
