#pragma once
#include <cstddef>

#include "base/util/murmur2.h"
#include "processor/plan/plan.h"
#include "processor/sink.h"

namespace weir::processor {

/// The partition that a row goes to, out of `count`. It is the same whenever the row is produced again.
inline size_t partition_of_row(const OutputPlan& output, const OutputRow& row, size_t count) {
  const Partitioner partitioner = output.table.partitioner;
  if (partitioner == Partitioner::fixed) return 0;
  // Records with keys lie where Kafka's clients look for them.
  if (row.key) return partition_of_key(as_bytes(*row.key), count);
  // The numbers of unordered rows differ after a restart, and the changes of a row have to stay in order.
  const bool takes_turns = partitioner == Partitioner::round_robin && row.lane != kUnorderedLane && !output.updating;
  return (takes_turns ? static_cast<uint64_t>(row.sequence) : row.key_hash) % count;
}

}  // namespace weir::processor
