#pragma once
#include <map>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processor/expr/fine_time.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/connectors/point_role.h"
#include "processor/sinks/target.h"

namespace weir::processor {

/// A row as a point of time series: what it is about, its values, and its time. NULLs and empty tags are left out.
struct RowPoint {
  std::vector<std::pair<std::string, std::string>> tags;
  std::vector<const TypedValue*> values;
  FineTime time;
};

/// Turns the rows of a table into points. Without a time in a column, that is the end of the window, or else the time
/// of writing.
///
/// A series holds one point for each time, so times of writing are at least `step` apart for rows with the same tags.
/// A row keeps its time when it is written again.
class RowPoints {
 public:
  RowPoints(const TargetSetup& setup, std::chrono::nanoseconds step);

  /// Comes before the rows of each write.
  void begin(std::span<const OutputRow> rows);
  /// The values are valid until the next call. Errors: invalid_record if the column of the time holds none.
  Result<RowPoint> of(const OutputRow& row);
  /// Waits, for a second at most, until no time of writing lies in the future.
  void await_clock() const;
  void make_readable(OutputRow& row);

 private:
  using WallNanos = std::chrono::nanoseconds;
  Result<FineTime> time_in(const TypedValue& value) const;
  FineTime time_of_writing(const OutputRow& row, const RowPoint& point);

  const TargetJob job_;
  const std::chrono::nanoseconds step_;
  TypedRow row_;
  std::vector<PointRole> roles_;  // by column
  WallNanos now_{}, newest_{};
  std::map<std::pair<int64_t, int64_t>, WallNanos> by_row_;  // by lane and sequence
  std::unordered_map<std::string, WallNanos> by_tags_;       // the last one, unless it has passed
};

}  // namespace weir::processor
