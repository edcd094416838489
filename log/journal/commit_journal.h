#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/metrics/recent_latency.h"
#include "base/util/buffer.h"
#include "base/util/lifetime.h"
#include "log/disk_scheduler.h"
#include "log/journal/journal_group.h"

namespace weir::log {

/// A point between two groups: everything before it is durable.
struct JournalMark {
  uint64_t sequence = 1;           // of the next group
  uint64_t entry = 1;              // number of the next entry
  FilePos position = 0;            // end of the previous group
  uint64_t previous_checksum = 0;  // of the previous group
};

/// Callbacks from the journal to its set, on the runtime's thread. Only fail() calls back before it returns.
class JournalOwner {
 public:
  virtual ~JournalOwner() = default;
  virtual void on_journal_progress() = 0;              // entries became durable; their targets have been notified
  virtual void on_journal_pressure(bool blocked) = 0;  // more than half is in use, or a group is waiting for room
                                                       // (`blocked`): recycle
  virtual void on_journal_grown() {}
  virtual void on_journal_failed(const Error& error) = 0;
  /// A write found the disk full, as even an overwrite can with copy-on-write. It waits for CommitJournal::resume().
  virtual void on_journal_full(const Error&) {}
};

struct JournalOptions {
  uint64_t bytes = 8ull << 20;
  uint64_t bytes_max = 256ull << 20;
  uint32_t groups_in_flight = 4;
  uint64_t group_bytes_max = 4ull << 20;
};

/// The commit journal: a zero-filled file used as a ring of groups. The entries added in a turn are written as one
/// group at its end, unless they are few and can wait for the write in flight. Up to `groups_in_flight` groups are in
/// flight. Entries become durable in order: only when all groups before theirs are, too. Lives on its shard's thread.
/// Format: format.md §2. Without a file (memory only) entries are durable at the end of the turn.
class CommitJournal {
 public:
  static constexpr uint64_t kBlock = GroupHeader::kBlock;
  static constexpr uint64_t kHeaderSize = GroupHeader::kSize;

  CommitJournal(io::Runtime& runtime, DiskScheduler& scheduler, JournalOwner& owner, JournalOptions options);
  ~CommitJournal();

  /// Starts at `mark` in a file of `file_bytes` that is zero-filled or holds an old ring. `incarnation` must differ
  /// from that of every group in the file.
  void start(io::FileId file, uint64_t file_bytes, JournalMark mark, uint64_t incarnation);
  /// Adds an entry to the next group and returns its number. Numbers have no gaps and follow the order of the journal,
  /// over all restarts on the directory.
  uint64_t add(JournalEntry entry);

  /// Whether an entry leaves the room that is kept for the classes before its own.
  bool has_room(ServiceClass service) const;

  /// The mark after the last group whose targets know that it is durable. What is before it may be recycled once it is
  /// in synced segments.
  JournalMark durable_mark() const { return told_; }
  /// Frees the space before `mark`, which must be in the persisted state already.
  void recycled(const JournalMark& mark);
  /// Writes a group without entries, for DiskScheduler to time. Does nothing if that cannot begin at once.
  void write_probe();
  /// Doubles the ring in the background by adding zeros at its end, up to `bytes_max`.
  void grow();
  /// Repeats the writes that found the disk full.
  void resume();
  /// Whether an entry is held up by such a write.
  bool waits_for_room() const;
  void fail(const Error& error);

  bool idle() const { return pending_.empty() && in_flight_.empty(); }
  bool in_memory() const { return file_ < 0; }
  uint64_t bytes_written() const { return bytes_written_; }
  uint64_t groups_written() const { return groups_written_; }
  metrics::RecentLatency& write_latency() { return write_latency_; }
  uint64_t ring_bytes() const { return size_; }
  uint64_t live_bytes() const { return bytes_before(head_); }
  /// What recycling up to the mark would free.
  uint64_t bytes_before(const JournalMark& mark) const;
  void check_invariants() const;

 private:
  struct Group;
  struct Growth;
  void flush();
  void flush_later();
  bool write_group(bool is_probe = false);
  void start_write(Group& group);
  std::unique_ptr<Group> gather(size_t budget, size_t entries_max);
  bool place(uint64_t bytes, FilePos& pos) const;
  uint64_t largest_room() const;
  void group_done(Group& group, int32_t result);
  void complete_prefix();
  void finish(std::vector<JournalEntry>& entries, const Status& status);
  void grow_step();
  void grow_step_done(int32_t result);

  io::Runtime& runtime_;
  DiskScheduler& scheduler_;
  JournalOwner& owner_;
  JournalOptions options_;
  io::FileId file_ = -1;
  uint64_t size_ = 0;  // the ring is [kBlock, size_)
  uint64_t incarnation_ = 0;
  JournalMark tail_;     // recovery begins here
  JournalMark told_;     // see durable_mark()
  JournalMark durable_;  // after the last durable group
  JournalMark head_;     // after the last group written
  std::deque<JournalEntry> pending_;
  uint64_t pending_bytes_ = 0;
  io::Timer gathered_;
  std::deque<std::unique_ptr<Group>> in_flight_;
  std::unique_ptr<Growth> growth_;
  Lifetime lifetime_;
  bool flush_scheduled_ = false;
  bool completing_ = false;
  bool growth_refused_ = false;  // by a full disk, since the last resume()
  std::optional<Error> failed_;
  uint64_t bytes_written_ = 0;
  uint64_t groups_written_ = 0;
  metrics::RecentLatency write_latency_;
};

/// Reads the groups of a ring in order, from `mark` to the first invalid one. Uses blocking reads, before the runtime
/// runs.
class JournalScan {
 public:
  using OnEntry = std::function<Status(const StoredEntry&)>;  // its bytes are valid until the next group

  JournalScan(io::Disk& disk, io::FileId file, uint64_t file_bytes) : disk_(disk), file_(file), size_(file_bytes) {}
  /// Calls back for each entry of each group. Errors: those of the callback, io_error; malformed if an entry does not
  /// fit its group, although the group's checksum matches.
  Status run(JournalMark mark, const OnEntry& on_entry);
  /// After run(): whether groups of this incarnation are missing where it ended, because a later one says that they
  /// were durable. Without damage, only groups that nobody was told of can be missing.
  Result<bool> lacks_groups(uint64_t incarnation);
  /// After lacks_groups(): where groups begin that follow the end, damaged or not. A power cut may have torn them
  /// before they were acknowledged, or they were damaged afterwards.
  const std::vector<FilePos>& remains() const { return remains_; }
  /// The bytes of such a group, and perhaps more; valid until the next call.
  Result<ConstBytes> read_remains(FilePos pos);
  /// Whether the ring begins with a group of this incarnation, as it does from its first group on.
  Result<bool> begins_with(uint64_t incarnation);
  uint64_t groups() const { return groups_; }
  uint64_t bytes() const { return bytes_; }
  const JournalMark& end() const { return mark_; }

 private:
  /// The `bytes` bytes of the file from `pos` on, valid until the next call; null if the file ends before.
  Result<const uint8_t*> bytes_at(FilePos pos, uint64_t bytes);
  Result<bool> load_group(FilePos pos);
  Result<std::optional<GroupHeader>> header_at(FilePos pos);
  /// Reads the group into `group_` and checks it.
  Result<bool> is_whole(FilePos pos, const GroupHeader& header);

  io::Disk& disk_;
  io::FileId file_;
  uint64_t size_;
  JournalMark mark_;
  Buffer window_;  // read-ahead: a group is often one block, and a direct read of 4 KiB costs as much as one of 100
  FilePos window_at_ = 0;
  uint64_t window_bytes_ = 0;
  ConstBytes group_;  // into the window
  uint64_t groups_ = 0, bytes_ = 0;
  std::vector<FilePos> remains_;
};

}  // namespace weir::log
