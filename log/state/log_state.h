#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"
#include "log/journal/commit_journal.h"
#include "log/segment/recovery_point.h"

namespace weir::log {

/// What startup needs besides the journal and the segments: the list of logs, how far each is synced, the cells, and
/// where the journal begins. Written alternately to two slot files, so that a torn write leaves the other one intact
/// (format.md §8).
struct LogState {
  struct Log {
    TopicPartition tp;
    Uuid topic_id;
    StoredLog stored;
    Offset first_segment = 0;  // not encoded: only for checkpoint_text.h
  };
  uint64_t sequence = 0;
  bool clean = false;
  JournalMark journal;
  uint64_t incarnation = 0;
  std::vector<Log> logs;
  std::map<std::string, std::vector<uint8_t>> cells;
  bool earlier_format = false;  // decoded from a slot that older versions can read, too

  /// Becomes `next`, but keeps the logs and cells that it does not name. An empty cell is removed. Precondition: the
  /// logs here are sorted by name; they stay so.
  void update(LogState next, const std::set<TopicPartition>& removed);
  std::vector<uint8_t> encode() const;
  static Result<LogState> decode(ConstBytes bytes);
  /// Where a slot has the second copy of a state of `bytes`. The copies share no block.
  static FilePos copy_position(uint64_t bytes) { return round_up(bytes, CommitJournal::kBlock); }
  /// The newest second copy in a slot whose first one is damaged.
  static Result<LogState> decode_copy(ConstBytes slot);
};

}  // namespace weir::log
