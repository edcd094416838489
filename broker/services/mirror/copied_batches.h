#pragma once
#include <map>
#include <optional>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/types.h"

/// What the copier decides from the batches alone.
namespace weir::broker {

/// The whole batches of a fetch response.
struct FetchedBatches {
  Buffer bytes;
  Offset base = 0, end = 0;
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  bool thinned = false;  // some offset from that of the fetch on has no record
};
/// Leaves out batches that end at or below `from`, and all from the first incomplete or unreadable one on. Errors, if
/// that leaves nothing: corrupt_message, unsupported_for_message_format.
Result<FetchedBatches> whole_batches(const Buffer& records, Offset from);

struct Overlap {
  std::optional<Offset> differs_at;
  bool common = false;  // a record is on both sides
};
/// Compares the records that both sides have; compaction may have removed any of them on either side. May decompress.
/// Errors: corrupt_message and those of decompression.
Result<Overlap> compare_overlap(ConstBytes ours, ConstBytes theirs);

/// Transactions that are open in the copy, while the source has none of the batches that were copied. Their markers
/// may be gone, too. Their records were aborted, replaced or deleted, so it is right to abort them in any case.
struct OrphanedTxn {
  ProducerEpoch epoch = 0;
  Offset first_offset = 0;
};
using OrphanedTxns = std::map<ProducerId, OrphanedTxn>;
/// Removes those of which `theirs` has a batch below `end`.
void drop_present(OrphanedTxns& orphans, ConstBytes theirs, Offset end);
/// Returns `batches` with abort markers in the first free offsets from `from` on. Removes the orphans that got one, and
/// those whose producer continues before that.
Buffer abort_in_gaps(OrphanedTxns& orphans, const Buffer& batches, Offset from, WallMillis now);

}  // namespace weir::broker
