#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/cluster/copy_mark.h"
#include "replication/partition/partition.h"

/// Writing to a copy of another cluster's partition (log/format.md §14).
namespace weir::replication {

/// The parts after `expected_end` are optional, and happen in this order.
struct CopyStep {
  std::string mark;         // that the topic must have
  Offset expected_end = 0;  // where the log must end now
  /// Whole batches with rising offsets from `expected_end` on, with gaps of any size. The log sets their leader epoch
  /// in place, and keeps the bytes. The topic's rules for producers do not apply.
  Buffer batches{};
  /// If the log ends below this, an empty batch makes it end here. A log start may lie inside a batch, which no longer
  /// fits after a skip to that start: append the batch instead.
  Offset skip_to = kNoOffset;
  /// Appends a marker for each open transaction, oldest first. It commits those of the producers in `commit`, and
  /// aborts the others. The markers take offsets, so nothing can be copied after them.
  bool end_transactions = false;
  std::vector<ProducerId> commit{};
  /// Raises the log start once the rest is committed, at most to the log end. Also for a compacted topic.
  Offset start = kNoOffset;
};

/// Appends before it returns, so the next step may follow at once, at log_end_offset(). Calls `done` once, possibly
/// before it returns: when everything up to the step's end is committed, and the ISR has its start. A step that fails
/// may have happened in part. Errors: those of Partition::produce; policy_violation if the topic lacks the mark;
/// offset_out_of_range if the log ends elsewhere, or batches overlap; corrupt_message, unsupported_for_message_format
/// and unsupported_compression_type for the bytes; record_list_too_large for a batch that does not fit into the
/// journal.
void append_copy(Partition& partition, CopyStep step, WallMillis now, Duration timeout,
                 std::function<void(Status)> done);

/// The error for any other write to a topic with this mark: policy_violation, with the next step.
Error refusal_of_copy(const std::string& topic, const std::string& mark);

/// For a new leader: aborts what an earlier era has left open, because no coordinator here would ever end it.
Status end_earlier_eras(log::PartitionLog& log, LeaderEpoch epoch, WallMillis now);

}  // namespace weir::replication
