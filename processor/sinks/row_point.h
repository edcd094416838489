#pragma once
#include <string>
#include <utility>
#include <vector>

#include "processor/expr/flat_json.h"
#include "processor/plan/table.h"
#include "processor/sink.h"

namespace weir::processor {

/// A row as a point of time series: what it is about, its values, and its time.
struct RowPoint {
  std::vector<std::pair<std::string, std::string>> tags;
  std::vector<JsonField> values;
  int64_t time_ms = 0;
};

/// Turns the rows of a table into points. The options `tags` and `time` name columns. By default, STRINGs are tags, and
/// the time is the end of the window, or else that of writing. Other columns with times are left out.
class RowPoints {
 public:
  explicit RowPoints(const Table& table);
  /// Errors: malformed; invalid_record if the column of the time holds none.
  Result<RowPoint> of(const OutputRow& row) const;

 private:
  const std::string time_;
  std::vector<std::string> tags_, times_;
};

}  // namespace weir::processor
