#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <queue>
#include <unordered_set>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/fifo.h"
#include "base/util/types.h"

namespace weir::log {

/// One append in memory: whole batches, all in one segment.
struct TailEntry {
  Offset base_offset = 0;
  Offset end_offset = 0;
  FilePos pos = 0;  // in its segment
  uint64_t id = 0;  // unique in the set, increasing
  Buffer bytes;
};

/// The newest entries of one partition's log, oldest first, without a gap up to the log end. Entries that are not in
/// their segment's file yet are pinned: they must not be evicted.
class TailEntries {
 public:
  void push(TailEntry entry);
  void pop_front();
  /// Drops what lies at or above `end`, cutting through an entry at a batch boundary. Returns the bytes dropped.
  size_t truncate_to(Offset end);
  /// Drops the entries that end at or below `start`. Returns their bytes.
  size_t drop_below(Offset start);
  void clear() { *this = {}; }

  bool empty() const { return size() == 0; }
  size_t size() const { return entries_.size(); }
  uint64_t bytes() const { return bytes_; }
  /// bytes(), if those are few and keep no much larger buffer alive; otherwise 0.
  uint64_t short_bytes() const;
  const TailEntry& front() const { return entries_[0]; }
  const TailEntry& operator[](size_t i) const { return entries_[i]; }
  /// Everything from this offset on is in memory; INT64_MAX when empty, as only the owner knows the log end.
  Offset start() const { return empty() ? INT64_MAX : front().base_offset; }
  /// Index of the entry that holds `offset` or is the first above it; size() if none.
  size_t find(Offset offset) const;
  void check_invariants() const;

 private:
  Fifo<TailEntry> entries_;  // a deque would take 650 bytes of each quiet log
  uint64_t bytes_ = 0;
};

/// Memory budget for the tails of all partitions of one shard. An entry is evicted once Budget::bytes have arrived
/// since it did, even if most of them are gone: it may be a small slice that keeps a large received buffer alive.
/// Short tails are spared, up to a sixteenth of that, so that a busy topic does not send readers of quiet ones to the
/// disk.
class TailCache {
 public:
  /// Drops entry `id` of log `log`, unless it is gone already, or pinned because it is not in its file yet. Returns the
  /// id of the oldest entry that the log still has.
  using Evict = std::function<std::optional<uint64_t>(uint64_t log, uint64_t id)>;

  struct Budget {
    uint64_t bytes, unread_bytes;
  };
  explicit TailCache(Budget budget) : budget_(budget) {}
  /// Changes Budget::bytes. trim() evicts what no longer fits.
  void set_bytes(uint64_t bytes) { budget_.bytes = bytes; }
  /// An entry's id is the number of bytes that were added before it.
  uint64_t next_id() const { return added_; }
  void added(uint64_t log, uint64_t id, size_t bytes);
  void removed(size_t bytes);
  /// Whether logs should drop the entries that are written and that no reader waits for.
  bool is_large() const { return used_ > budget_.unread_bytes; }
  /// Evicts while over budget. Returns true if a pinned entry is in the way, so that write-behind should hurry.
  /// `short_bytes` is TailEntries::short_bytes() of a log.
  bool trim(const Evict& evict, const std::function<uint64_t(uint64_t log)>& short_bytes);
  /// Evicts what is older than kKeptFor, so that a node with little traffic stays small. Call it regularly: the age of
  /// an entry counts from the next call. Returns true if the cache has just released most of a large size.
  bool expire(MonoTime now, const Evict& evict);
  uint64_t used() const { return used_; }
  bool over_budget() const { return !order_.empty() && added_ - order_.top().since > budget_.bytes; }

  static constexpr Duration kKeptFor = std::chrono::minutes(1);

 private:
  /// A log has no entry older than `id`. Its age counts from `since`, which is later if it was spared.
  struct Oldest {
    uint64_t since, id, log;
    uint64_t spared_bytes = 0;
    auto operator<=>(const Oldest&) const = default;
  };
  /// The entries below `id` were there at that time.
  struct Mark {
    MonoTime at;
    uint64_t id;
  };
  /// False if the entry is pinned.
  bool evict_oldest(const Evict& evict);

  std::deque<Mark> marks_;
  Budget budget_;
  uint64_t used_ = 0, peak_ = 0, spared_bytes_ = 0;
  uint64_t added_ = 0;
  std::priority_queue<Oldest, std::vector<Oldest>, std::greater<>> order_;  // each log at most once
  std::unordered_set<uint64_t> ordered_logs_;                               // never iterated
};

}  // namespace weir::log
