#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/util/lifetime.h"
#include "log/partition/partition_log_impl.h"
#include "log/set/cells.h"
#include "log/state/log_state.h"

namespace weir::log {

inline constexpr const char* kStateNames[2] = {"weir-state.0", "weir-state.1"};

/// Writes the state of a log set to its two slots in turn (format.md §8), one write at a time. It reads only the logs
/// and cells that have changed. A state depends on the names in the log directory, so it syncs those first.
class StateWriter {
 public:
  using LogPtr = std::shared_ptr<PartitionLogImpl>;
  using Done = std::function<void(Status)>;

  /// What the writer needs from its set, besides LogHost.
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual bool make_room(const Error& error) = 0;
    /// The least time between two writes of Kafka's text checkpoints, if there are many logs.
    virtual Duration texts_interval() const = 0;
    /// A stored state has this mark, so the journal's space before it is free.
    virtual void on_mark_stored(const JournalMark& mark) = 0;
    /// The state does not fit on the disk. It is written again by try_again().
    virtual void on_state_waits(const Error& error) = 0;
  };
  struct Parts {
    LogHost& host;
    Owner& owner;
    const std::map<TopicPartition, LogPtr>& logs;
    Cells& cells;
  };

  /// With more than `logs_at_once` logs, the pool of threads encodes the state.
  StateWriter(io::Runtime& runtime, Parts parts, std::string dir, size_t logs_at_once);
  ~StateWriter();

  /// As last persisted. It has logs and cells only as a start found them; a start sets it and opens the files.
  LogState last;
  std::array<io::FileId, 2> files{-1, -1};

  /// Something has changed that the next checkpoint must store.
  void note_changed() { changed_ = true; }
  bool has_changed() const { return changed_; }
  void note_log_removed(const TopicPartition& tp) { removed_logs_.insert(tp); }
  void note_directory_made() { names_changed_ = true; }
  void note_directory_removed() {
    names_changed_ = true;
    ++removals_;
  }
  /// A directory is gone, but no recovery point depends on that.
  void note_directory_missing() { ++removals_; }
  /// No write begins between these two: the journal has to keep the removal of a log while its directory is there.
  void begin_directory_removal() { ++removals_under_way_; }
  void end_directory_removal();
  /// The removal of an old directory must be durable before a new one of the same name is created. This covers those
  /// that end before the step is taken.
  FileStep syncing_removals();
  /// Blocks.
  Status sync_names_now();

  /// Writes the state in the background, with the recovery points as of the beginning of the write. With a `mark`, the
  /// journal is then recycled up to it. `done` may be null.
  void store(const JournalMark* mark, bool clean, Done done);
  /// The same at the end of the turn, once for all callers.
  void store_soon();
  /// The same synchronously, for a start.
  Status write_now();
  bool is_idle() const { return !write_ && !waits_; }
  bool waits_for_room() const { return waits_; }
  void try_again();
  /// No further write begins, and store() reports this error.
  void fail(const Error& error) { failure_ = error; }

  /// CHECKs that no change of a log or a cell has gone unnoticed.
  void check_invariants() const;

 private:
  struct Write;
  /// What has changed since the last state that was written.
  std::shared_ptr<Write> gather();
  void begin_write();
  void write_step(int32_t result);
  void end_write(const Status& result);

  io::Runtime& runtime_;
  const Parts set_;
  const std::string dir_;
  const size_t logs_at_once_;
  Lifetime lifetime_;
  io::BackgroundWork encoder_{runtime_};

  std::shared_ptr<LogState> whole_;        // as last encoded; the pool has it while a state is written
  std::set<TopicPartition> removed_logs_;  // since it was encoded
  uint64_t changes_stored_ = 0;
  mutable uint64_t checked_sequence_ = 0;
  bool changed_ = false;
  bool names_changed_ = false;                   // in the log directory, since its last sync
  uint64_t removals_ = 0, removals_synced_ = 0;  // count directories there
  size_t removals_under_way_ = 0;
  MonoTime next_texts_{0};

  /// What the next write is for.
  struct Wanted {
    std::optional<JournalMark> mark{};
    std::vector<Done> done{};
  };
  std::optional<Wanted> wanted_;
  std::shared_ptr<Write> write_;
  bool clean_ = false;  // never cleared: nothing is written after a clean state
  bool scheduled_ = false;
  bool waits_ = false;
  std::optional<Error> failure_;
};

}  // namespace weir::log
