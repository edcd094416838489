#pragma once
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "log/partition_log.h"
#include "log/segment/segment.h"
#include "log/upkeep/compaction.h"

namespace weir::log {

/// The work of a pass on records. It shares nothing with the log, so any thread may do it, one call at a time.
struct CompactionWork {
  CompactionWork(size_t key_bytes, const LogConfig& log_config) : config(log_config), last(key_bytes) {}

  /// Notes the keys of the batches. Sets `known_to` at the first one whose keys do not fit any more.
  void map_keys(const BufferChain& batches);
  /// Adds what stays of the batches to `out` and `fresh`. Tombstones and markers below `purgeable` go. The segment's
  /// records end at `records_end`.
  void rewrite(const BufferChain& batches, Offset purgeable, Offset records_end);

  const LogConfig config;
  /// The last call ended with this; limit_reached means that a batch has grown too much for the new segment.
  Status status;
  KeyOffsets last;
  Offset known_to = kNoOffset;  // not known yet: still reading keys
  AbortedBatches aborted;
  ProducerTable producers;  // when the keys were complete; a batch that has stopped being the last since then stays
  std::set<ProducerId> in_transaction;

  // the segment that is being written
  std::shared_ptr<Segment> fresh;
  std::vector<uint8_t> out;  // not written yet
  Offset purged_offset = 0;  // see CompactionRules
  bool changed = false;

 private:
  Status rewrite(BatchHeader batch, const CompactionRules& rules, Offset records_end);
  Status check_growth(BatchHeader old, BatchHeader now) const;

  size_t budget_ = 0;  // see BatchCompaction
};

}  // namespace weir::log
