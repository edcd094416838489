#pragma once
#include <vector>

#include "log/log_config.h"
#include "log/partition_log.h"

namespace weir::log {

/// Input for the decision to roll the active segment before an append (Kafka LogSegment.shouldRoll).
struct RollState {
  uint64_t seed = 0;  // of the jitter: differs from segment to segment
  uint64_t segment_bytes = 0, append_bytes = 0;
  WallMillis first_timestamp = -1, append_timestamp = -1;
  int64_t segment_age_ms = 0;
  int64_t relative_offset = 0;  // of the append's last record
  uint64_t index_bytes = 0, time_index_bytes = 0;
};
/// segment.ms, less the segment's share of segment.jitter.ms.
int64_t roll_after_ms(const LogConfig& config, uint64_t seed);
bool must_roll(const RollState& state, const LogConfig& config);

/// The log start offset that retention by time and size calls for: a segment's base, or the log end if nothing is to be
/// kept; never below `log_start`. A segment is deleted only if all of it is below the high watermark, and never for its
/// age if it has no timestamp (max_timestamp < 0). Pure.
Offset retention_start(const std::vector<SegmentInfo>& segments, Offset log_start, Offset high_watermark,
                       Offset log_end, WallMillis now, const LogConfig& config);

}  // namespace weir::log
