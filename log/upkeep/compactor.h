#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "log/log_set.h"
#include "log/partition/partition_log_impl.h"
#include "log/upkeep/compaction_queue.h"
#include "log/upkeep/compaction_work.h"

namespace weir::log {

/// The part of a log that a pass would read for its keys, and what it would rewrite.
struct Cleanable {
  Offset from = 0, end = 0;  // [from, end) is new since the last pass; the segments below `end` are rewritten
  uint64_t clean_bytes = 0, dirty_bytes = 0;
  bool overdue = false;  // by max.compaction.lag.ms
  double ratio() const {
    const uint64_t all = clean_bytes + dirty_bytes;
    return all ? static_cast<double>(dirty_bytes) / static_cast<double>(all) : 0;
  }
};
Cleanable find_cleanable(const PartitionLogImpl& log, const io::Runtime& runtime);

/// Compacts the logs of a set (KIP-58, KIP-280's default strategy), one after the other, in small steps. A pass reads
/// the new records for their keys, then rewrites each sealed segment that loses something. The pool of threads works on
/// the records.
class Compactor {
 public:
  struct Pace {
    size_t read_bytes;  // at once, unless a batch is larger
    Duration read_pause;
    ServiceClass service;  // of its turns at the disk
  };
  /// Leaves most of the processors' time to others.
  static constexpr Pace kGentle{256u << 10, 8ms, ServiceClass::upkeep};
  /// While appends outrun a pass. Otherwise the logs would grow until the disk is full, so it goes before
  /// the producers, as the second write of their records does.
  static constexpr Pace kHurried{2u << 20, 0ms, ServiceClass::flushing};

  Compactor(io::Runtime& runtime, DiskScheduler& scheduler, CompactorOptions options);
  ~Compactor();

  /// Returns whether the log needs a pass. It then waits for one.
  bool consider(PartitionLogImpl& log);
  /// Begins a pass over the first log that waits, unless one is under way. Each pass is followed by the next at once,
  /// until a tick finds the disk without `room`.
  void tick(bool room);
  /// Call for each append to a compacted log.
  void appended(size_t bytes);
  void set_backoff_ms(int64_t ms) { backoff_ms_ = ms; }
  bool busy() const { return pass_ != nullptr; }
  const CompactionCounts& counts() const { return counts_; }
  const std::map<TopicPartition, CompactionFailure>& failures() const { return failures_; }
  std::map<TopicPartition, LateCompaction> late() const;
  /// The log is removed.
  void forget(const PartitionLogImpl& log);
  /// No further step. An operation may still be in flight.
  void stop();
  /// Call after stop().
  void when_idle(std::function<void()> done);

 private:
  struct Pass;
  std::optional<Cleanable> due_part(const PartitionLogImpl& log) const;
  void begin_next();
  void begin(const CompactionQueue::Waiting& waiting, const Cleanable& part);
  bool is_behind() const;
  const Pace& pace() const { return is_behind() ? kHurried : kGentle; }
  void step_later();
  void step();
  /// For the next operation on the pass's file.
  io::Completion& completion();
  /// Wraps a continuation of the pass, so that it is dropped if the pass ends first.
  template <class Then>
  auto in_this_pass(Then then);
  void read();
  /// Each hands what was read to the pool.
  void map_keys(ReadResult read);
  void rewrite(ReadResult read);
  void ask_to_write();
  void write(DiskScheduler::Turn turn);
  void next_segment();
  void written(int32_t result);
  /// The new file is synced. The log notes what it purges before the file is put in place.
  void synced();
  void replace();
  void finish_segment(bool replaced);
  void close_file(bool renamed);
  void finish();
  /// Ends the pass without a result; what it has replaced stays.
  void abandon();
  void end_pass();
  void give_up(const Error& error);

  io::Runtime& runtime_;
  DiskScheduler& scheduler_;
  const CompactorOptions options_;
  io::Timer timer_;
  io::BackgroundWork work_;
  std::shared_ptr<Pass> pass_;
  std::shared_ptr<Pass> in_flight_;  // has an operation of the disk
  std::function<void()> idle_;
  std::map<TopicPartition, CompactionFailure> failures_;  // logs that could not be read or written
  uint64_t step_bytes_ = 0;                               // read and written since the last pause
  uint64_t bytes_behind_ = 0;  // still to be read to keep up with the appends since compaction was last idle
  std::optional<MonoTime> found_nothing_at_;
  CompactionQueue queue_;
  bool all_configured_ = true;  // the logs that were considered since the last tick
  bool room_ = true;
  CompactionCounts counts_;
  int64_t backoff_ms_ = 0;
  bool stopped_ = false;
};

}  // namespace weir::log
