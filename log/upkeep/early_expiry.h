#pragma once
#include <optional>

#include "log/partition/partition_log_impl.h"

namespace weir::log {

/// The records at the start of a log whose timestamps were beyond retention.ms already when they were appended.
struct ExpiredOnArrival {
  Offset first_offset = 0, end_offset = 0;
  WallMillis timestamp = -1;  // the latest in their last segment
};
/// Records that were only a little too old do not count: with a short retention.ms, every delay makes them so.
std::optional<ExpiredOnArrival> find_expired_on_arrival(const PartitionLogImpl& log);

}  // namespace weir::log
