#pragma once
#include <cstdint>
#include <deque>
#include <functional>

#include "base/util/buffer.h"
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
/// their segment's file yet are pinned: only the owner drops them.
class TailEntries {
 public:
  void push(TailEntry entry);
  void pop_front();
  /// Drops what lies at or above `end`, cutting through an entry at a batch boundary. Returns the bytes dropped.
  size_t truncate_to(Offset end);
  /// Drops the entries that end at or below `start`. Returns their bytes.
  size_t drop_below(Offset start);
  void clear() { entries_.clear(), bytes_ = 0; }

  bool empty() const { return entries_.empty(); }
  size_t size() const { return entries_.size(); }
  uint64_t bytes() const { return bytes_; }
  const TailEntry& front() const { return entries_.front(); }
  const TailEntry& operator[](size_t i) const { return entries_[i]; }
  /// Everything from this offset on is in memory; INT64_MAX when empty, as only the owner knows the log end.
  Offset start() const { return entries_.empty() ? INT64_MAX : entries_.front().base_offset; }
  /// Index of the entry that holds `offset` or is the first above it; size() if none.
  size_t find(Offset offset) const;
  void check_invariants() const;

 private:
  std::deque<TailEntry> entries_;
  uint64_t bytes_ = 0;
};

/// Memory budget for the tails of all partitions of one shard. Evicts the oldest append of all partitions first, so
/// that slices of one received buffer are dropped together.
class TailCache {
 public:
  /// Drops entry `id`, the front of log `log`. False if it is pinned, because it is not in its file yet.
  using Evict = std::function<bool(uint64_t log, uint64_t id)>;

  explicit TailCache(uint64_t budget) : budget_(budget) {}
  uint64_t next_id() { return ++last_id_; }
  void added(uint64_t log, uint64_t id, size_t bytes);
  void removed(size_t bytes);
  /// Evicts while over budget. Returns true if a pinned entry is in the way, so that write-behind should hurry.
  bool trim(const Evict& evict);
  /// Evicts what is older than kKeptFor, so that a node with little traffic stays small. Call it regularly: the age of
  /// an entry counts from the next call. Returns true if the cache has just released most of a large size.
  bool expire(MonoTime now, const Evict& evict);
  uint64_t used() const { return used_; }

  static constexpr Duration kKeptFor = std::chrono::minutes(1);

 private:
  struct Order {
    uint64_t log, id;
  };
  /// The entries up to `id` were there at that time.
  struct Mark {
    MonoTime at;
    uint64_t id;
  };
  std::deque<Mark> marks_;
  uint64_t budget_;
  uint64_t used_ = 0, peak_ = 0;
  uint64_t last_id_ = 0;
  std::deque<Order> order_;
};

}  // namespace weir::log
