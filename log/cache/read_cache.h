#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>

#include "log/cache/known_readers.h"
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
/// - *Spare* records are the blocks that were last written to the segments. They need no reader, have a limit of their
///   own, and do not expire. The oldest go first, but those of followers before any of leaders, where new readers come.
/// - The cache does not notice when a log changes. Its log calls forget_records().
class ReadCache {
 public:
  static constexpr int kKeptTicks = 60;
  static constexpr uint64_t kPendingBytesMax = 32 << 20;
  static constexpr uint64_t kAheadBytesMax = 16 << 20;  // or half of the limit

  explicit ReadCache(uint64_t limit_bytes) : limit_(limit_bytes) {}
  void set_limit(uint64_t bytes);
  void set_spare_limit(uint64_t bytes);

  /// See KnownReaders. Both drop the records that only this reader needed.
  void note_reader(uint64_t log, const Lifetime::Watch& reader, Offset at);
  void note_read(uint64_t log, Offset from, Offset next);
  const KnownReaders& readers(uint64_t log) const;

  /// `batches` are the first of the log that end above `from`.
  void add_read(uint64_t log, Offset from, const BufferChain& batches);
  /// `batches` leave the tail cache. They displace nothing, because they would only be copied in vain.
  void add_from_tail(uint64_t log, const Buffer& batches);
  /// `batches` are being written to their segment.
  void add_spare(uint64_t log, const Buffer& batches, bool leads);
  /// Drops the records of the runs that end at or below `end`.
  void forget_records(uint64_t log, Offset end = INT64_MAX);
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

  uint64_t used() const { return used_; }  // without the spare records
  uint64_t spare_used() const { return spare_used_; }
  void check_invariants() const;

 private:
  /// The order in which spare runs leave.
  struct SpareRank {
    bool leads = false;
    uint64_t number = 0;
    auto operator<=>(const SpareRank&) const = default;
  };
  /// All batches of the offsets [from, end).
  struct Run {
    Offset from = 0, end = 0;
    Buffer block;  // the batches, and then room for more
    size_t size = 0;
    bool pending = false;
    std::optional<SpareRank> spare{};
    uint64_t added_at = 0;                         // a tick
    std::pair<Offset, size_t> last_stop{from, 0};  // where a read ended, and the next may begin its search

    uint64_t cost() const;
  };
  using Runs = std::map<Offset, Run>;  // by `from`; they do not overlap
  struct Log {
    KnownReaders readers;
    Runs runs;
    size_t spare_runs = 0;

    bool has_only_spare_runs() const { return runs.size() == spare_runs; }
  };

  const Log& find(uint64_t log) const;
  /// The part of the batches that the log lacks, up to its next run. Its size is 0 if there is none.
  Run missing_part(const Log& log, Offset from, const Buffer& batches) const;
  /// About how many bytes the nearest reader has to read before the run; none if the run is not worth keeping.
  std::optional<uint64_t> distance(const Log& log, const Run& run) const;
  /// The run at whose end `run` should be copied, if there is one.
  static Run* run_to_join(Log& log, const Run& run);
  uint64_t& account_of(const Run& run) { return run.spare ? spare_used_ : used_; }
  void insert(Log& log, Run run);
  void extend(Run& run, const Run& more);
  Runs::iterator erase(Log& log, Runs::iterator run);
  void end_pending(Run& run);
  /// A reader has taken the records [from, next).
  void passed(Log& log, Offset from, Offset next);
  void trim();
  void trim_spare();

  std::unordered_map<uint64_t, Log> logs_;                        // those with readers or records
  std::map<SpareRank, std::pair<uint64_t, Offset>> spare_order_;  // the log and `from` of each spare run
  uint64_t limit_, spare_limit_ = 0;
  uint64_t used_ = 0, spare_used_ = 0, pending_ = 0, reading_ahead_ = 0;
  uint64_t ticks_ = 0, spare_runs_added_ = 0;
};

}  // namespace weir::log
