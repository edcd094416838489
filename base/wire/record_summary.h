#pragma once
#include <optional>

#include "base/wire/record_batch.h"

namespace weir::wire {

/// What a broker has to know about the records of a produced batch.
struct RecordSummary {
  int32_t count = 0;
  WallMillis min_timestamp = INT64_MAX, max_timestamp = INT64_MIN;
  bool all_have_keys = true;
};

/// Faster than a caller's own loop, because next() is inlined here. None if one is invalid, or if their offset deltas
/// do not count up from 0.
std::optional<RecordSummary> summary_of_records(RecordIterator records);

}  // namespace weir::wire
