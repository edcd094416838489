#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>

#include "log/partition/known_readers.h"
#include "log/partition_log.h"

namespace weir::log {

/// The records below the tails of all logs of a set that a known reader has yet to reach. They were read from the disk,
/// or have left the tail cache. Logs are named by their numbers. Pure: time passes in ticks of about a second.
///
/// - Records stay while a reader is behind them by less than the limit, and for kKeptTicks at most. So a reader that is
///   alone or keeps up leaves nothing here.
/// - Beyond the limit, the records that are farthest from their reader go first.
/// - Records are *pending* from their read until a reader takes them, or for some seconds. They may exceed the limit
///   by kPendingBytesMax, because a reader whose read outlasts its fetch must still advance.
/// - The cache does not notice when a log changes. Its log calls forget_records().
class ReadCache {
 public:
  static constexpr int kKeptTicks = 60;
  static constexpr uint64_t kPendingBytesMax = 32 << 20;
  static constexpr uint64_t kAheadBytesMax = 16 << 20;  // or half of the limit

  explicit ReadCache(uint64_t limit_bytes) : limit_(limit_bytes) {}
  void set_limit(uint64_t bytes);

  /// See KnownReaders. Both drop the records that only this reader needed.
  void note_reader(uint64_t log, const Lifetime::Watch& reader, Offset at);
  void note_read(uint64_t log, Offset from, Offset next);
  const KnownReaders& readers(uint64_t log) const;

  /// `batches` are the first of the log that end above `from`.
  void add_read(uint64_t log, Offset from, const BufferChain& batches);
  /// `batches` leave the tail cache. They displace nothing, because they would only be copied in vain.
  void add_from_tail(uint64_t log, const Buffer& batches);
  void forget_records(uint64_t log);
  void tick();

  /// What a read of the disk would return, or its beginning. None if that is not here.
  std::optional<ReadResult> read(uint64_t log, const ReadRequest& request);
  bool has(uint64_t log, Offset offset) const;
  /// Where the next records above `offset` begin; INT64_MAX if there are none.
  Offset next_start(uint64_t log, Offset offset) const;
  /// The first offset from `from` on that is not here, unless about `bytes` come before it.
  std::optional<Offset> first_missing(uint64_t log, Offset from, size_t bytes) const;

  /// Whether a read of that size may begin before a reader asks for it. If so, call end_ahead() when it has ended.
  bool begin_ahead(size_t bytes);
  void end_ahead(size_t bytes) { reading_ahead_ -= bytes; }

  uint64_t used() const { return used_; }
  void check_invariants() const;

 private:
  /// All batches of the offsets [from, end).
  struct Run {
    Offset from = 0, end = 0;
    Buffer block;  // the batches, and then room for more
    size_t size = 0;
    bool pending = false;
    uint64_t added_at = 0;                         // a tick
    std::pair<Offset, size_t> last_stop{from, 0};  // where a read ended, and the next may begin its search

    uint64_t cost() const;
  };
  using Runs = std::map<Offset, Run>;  // by `from`; they do not overlap
  struct Log {
    KnownReaders readers;
    Runs runs;
  };

  const Log& find(uint64_t log) const;
  /// The part of the batches that the log lacks, up to its next run. Its size is 0 if there is none.
  Run missing_part(const Log& log, Offset from, const Buffer& batches) const;
  /// About how many bytes the nearest reader has to read before the run; none if the run is not worth keeping.
  std::optional<uint64_t> distance(const Log& log, const Run& run) const;
  void insert(Log& log, Run run);
  void extend(Run& run, const Run& more);
  Runs::iterator erase(Log& log, Runs::iterator run);
  void end_pending(Run& run);
  /// A reader has taken the records [from, next).
  void passed(Log& log, Offset from, Offset next);
  void trim();

  std::unordered_map<uint64_t, Log> logs_;  // those with readers or records
  uint64_t limit_;
  uint64_t used_ = 0, pending_ = 0, reading_ahead_ = 0;
  uint64_t ticks_ = 0;
};

}  // namespace weir::log
