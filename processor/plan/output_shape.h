#pragma once
#include <cstdint>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// What a column of an output means to a reader of the series in it.
enum class ColumnRole : uint8_t {
  none,  // always NULL
  window_start,
  window_end,  // or another time that depends only on the window
  key,         // what GROUP BY names, or a text that distinguishes the rows of several INSERTs
  value,       // depends on an aggregate, or is a numeric constant
};

struct OutputShape {
  std::vector<ColumnRole> roles;  // by column of the output's table
  bool windowed = false;          // the rows come from windows
  int64_t window_ms = 0;          // size of the last window, or gap of a session
  bool by_window_end = false;     // the rows are known to be written in the order of their windows' ends
};

/// Follows the columns of an output back to the windows that they come from: their names and types say nothing.
OutputShape shape_of(const CompiledJob& job, size_t output);

}  // namespace weir::processor
