#pragma once
#include <cstdint>
#include <string>

#include "base/util/types.h"
#include "processor/job/scan/continued_lines.h"
#include "processor/partition_origin.h"

namespace weir::processor {

/// An idle or quiet partition rests: it was read to its end, and its wait is over. The numbers are stored.
enum class PartitionStatus : uint8_t {
  active = 0,
  idle = 1,  // It has no say in any step.
  ended = 2,
  quiet = 3,  // It has no say in the steps that take it as versions.
};

struct PartitionProgress {
  Offset next_offset = 0;
  Offset end_offset = -1;  // where reading ends; -1: never
  int64_t event_time_watermark = INT64_MIN;
  PartitionStatus status = PartitionStatus::active;
  Offset latest_first = kNoOffset, latest_last = kNoOffset;  // around the record that set the watermark; not
                                                             // checkpointed
  OriginPtr origin{};                                        // checkpointed by the InputReader
  /// How many records of this run were late or unreadable, and the last record that was read together with one of them.
  /// Not checkpointed.
  int64_t left_out = 0;
  Offset left_out_at = kNoOffset;
  /// With 'scan.watermark.max-wait', a record only offers a watermark, and the next one that offers any confirms it. So
  /// one wrong time makes no other record late.
  int64_t offered_watermark = INT64_MIN;
  /// With 'scan.watermark.hold-backlog', and for versions, the partition ended here when the job began. Its watermark
  /// takes effect only from this offset on, so no earlier record is late.
  Offset backlog_end = 0;
  Offset first_backlog_end = 0;  // from before end_backlogs() has lowered that; not checkpointed
  ContinuedLines continued{};    // since its last row
  std::string first_line{};      // begins an entry whose second line has not been read; see LineSplitter

  /// The records before this offset existed when the job began.
  Offset old_records_end() const { return backlog_end > first_backlog_end ? backlog_end : first_backlog_end; }
  bool rests() const { return status == PartitionStatus::idle || status == PartitionStatus::quiet; }
  bool is_in_backlog() const { return next_offset < backlog_end; }
  int64_t effective_watermark() const { return is_in_backlog() ? INT64_MIN : event_time_watermark; }
};

}  // namespace weir::processor
