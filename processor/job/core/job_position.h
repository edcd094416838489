#pragma once
#include <cstdint>
#include <vector>

#include "base/util/types.h"
#include "processor/job/scan/record_range.h"

namespace weir::processor {

/// What a job remembers of the records that it has read from a partition (read_trail.h).
struct PartitionTrail {
  static constexpr Offset kUnknown = -1;  // the job has continued from a checkpoint without a trail
  static constexpr Offset kBroken = -2;   // its state also has records of an earlier topic, or was made by other rules

  /// No record that the job has read before `offset` has a later event time than `time_ms`.
  struct Mark {
    Offset offset = 0;
    int64_t time_ms = 0;
  };

  Offset start = kUnknown;    // where the job began
  std::vector<Mark> marks{};  // ascending in both
};

/// How far a job has come: what another engine must know to continue it from the logs.
struct JobPosition {
  struct Partition {
    Offset next_offset = 0;
    PartitionTrail trail{};
  };
  /// Says how far a step is that holds rows until their window closes. The times are on the clock of its windows.
  struct Windows {
    int64_t fired = INT64_MIN;           // those that end at or before fired + 1 have closed
    int64_t oldest_session = INT64_MAX;  // the earliest start of an open one
  };

  std::vector<std::vector<Partition>> inputs{};
  std::vector<Windows> steps{};        // by node of the plan
  std::vector<RecordRange> skipped{};  // by `weir job resume --skip`
};

}  // namespace weir::processor
