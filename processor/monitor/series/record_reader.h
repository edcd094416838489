#pragma once
#include <cstdint>
#include <string_view>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

/// Adds records of metrics (metric_record.h) to a store. Most records end with their value and timestamp, and the
/// records of a series are equal up to there. So only the first one is parsed, which makes this several times as fast.
SampleOutcome add_record(SeriesStore& store, std::string_view json, int64_t written_ms);

}  // namespace weir::processor
