#pragma once
#include <span>

#include "tools/services/mirror/logs/back_partition.h"
#include "tools/services/mirror/logs/log_set.h"

namespace weir::mirror {

/// One partition that goes back.
struct ReturnJob {
  TopicPartition tp;
  ReturnProgress progress{};
  PartitionReturn::Rules rules{};  // return_records() sets `save`
  Offset end = 0;                  // here
  std::set<Offset> stops{};        // where groups stand
  bool forced = false;             // the source had been changed by others
};

/// Stores the progress of these jobs.
using SaveJobs = std::function<Status(const std::vector<const ReturnJob*>&)>;

/// Appends the records of these partitions to the source, side by side. Each round takes the next batch of many
/// partitions, saves them all at once, and then sends one request to each leader. After an error, begin again with the
/// stored progress.
Status return_records(LogSet& source, LogSet& here, std::span<ReturnJob> jobs, const SaveJobs& save);

}  // namespace weir::mirror
