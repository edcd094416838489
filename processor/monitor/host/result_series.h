#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/wire/record_batch.h"
#include "processor/host/job_output_columns.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// The output of a job whose rows are series: TABLE_COLUMN{key columns}, at the ends of windows.
struct ResultTable {
  std::string name, topic;
  host::OutputColumns columns;

  static std::vector<ResultTable> of(const processor::CompiledJob& job);
  /// Adds one sample for each metric of a row, and returns their time. None if it is not JSON.
  std::optional<WallMillis> add(processor::SeriesStore& store, std::string_view row, WallMillis written_ms) const;
  /// A job that reads history writes millions of rows that are too old to keep. If that is true of all rows of the
  /// batch, counts their samples (NULLs included) and returns true, having parsed only the first and the last row.
  bool skip_if_too_old(processor::SeriesStore& store, const wire::RecordBatchView& batch) const;
};

}  // namespace weir::processor::monitor
