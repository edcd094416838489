#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// What a column of an output means. An expression over several columns has the last of their roles.
enum class ColumnRole : uint8_t {
  none,       // always NULL
  of_window,  // computed from the bounds of the window alone
  window_start,
  window_end,
  window_time,  // a millisecond before the end
  attribute,    // tells rows apart without a GROUP BY: a text of the input, a constant text, or a rank
  key,          // what GROUP BY names
  value,        // depends on an aggregate, or is a number of the input or a constant one
};

/// The typed description of a result: its window, its keys and its numbers. Series, the wall, the history, searches
/// and the sinks for points all take it from here. Columns are given by their index in the output's table.
struct OutputShape {
  std::vector<ColumnRole> roles;  // by column
  std::vector<size_t> keys;       // the keys and the attributes
  std::vector<size_t> numbers;    // the values of all numeric types
  std::optional<size_t> start_column, end_column;

  bool windowed = false;       // the rows come from windows or groups
  WindowSpec window;           // the last one that they have passed
  bool has_instants = false;   // the event time is a TIMESTAMP_LTZ; otherwise it is a time in the job's zone
  bool tells_end = false;      // OutputRow::window_end_ms is the end of that window, as an event time
  bool by_window_end = false;  // the rows are known to be written in the order of their windows' ends
};

/// Follows the columns of an output back to the windows that they come from: their names and types say nothing.
OutputShape shape_of(const CompiledJob& job, size_t output);

/// The instant at which a window begins or ends, from that time on the zone's clock. A null zone is UTC. An hour that
/// the clock repeats counts as its first pass, and all of an hour that it skips is one instant.
int64_t window_instant(const TimeZone* zone, int64_t local_ms);

}  // namespace weir::processor
