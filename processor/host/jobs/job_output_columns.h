#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/types.h"
#include "processor/expr/flat_json.h"
#include "processor/plan/plan.h"

namespace weir::processor::host {

/// What the columns of a job's output mean, for whoever shows its rows as series.
struct OutputColumns {
  std::string window_start, window_end;  // empty if the table has no such column
  int64_t window_ms = 0;
  bool by_window_end = false;  // see OutputShape
  std::vector<std::string> keys, metrics;

  struct Window {
    WallMillis start_ms = 0, end_ms = 0;
  };
  /// The window of a row. `written_ms` is its end if the row does not tell.
  Window window_of(std::span<const JsonField> row, WallMillis written_ms) const;
};

/// The outputs of a job whose rows are series: those that write windows to topics. Other rows would each be a series of
/// their own.
std::vector<size_t> series_outputs(const processor::CompiledJob& job);
OutputColumns output_columns(const processor::CompiledJob& job, size_t output);

}  // namespace weir::processor::host
