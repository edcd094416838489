#pragma once
#include "log/partition_log.h"

namespace weir::replication {

/// Committed records that a partition no longer has. The same loss may be found again, also by another node.
struct RecordLoss {
  /// The numbers are part of the sources in `__weir_losses`.
  enum class Cause : uint8_t {
    files,      // a start found them missing, and this replica leads without them
    unclean,    // see PartitionImage::lossy; the offsets are unknown
    truncated,  // the leader lacks them, so this replica has set them aside
    damage,     // no replica can read them
    store,      // they were only in the store, where their object is missing or damaged
  };
  TopicPartition tp;
  Uuid topic_id;
  Cause cause = Cause::files;
  int64_t occasion = 0;  // an epoch or offset that tells two losses with one cause apart
  log::OffsetSpan offsets{};
};

}  // namespace weir::replication
