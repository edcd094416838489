#pragma once
#include <bit>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/labels.h"

/// Instant vectors over time. An expression is evaluated for all steps at once, series by series.
namespace weir::processor::promql {

/// The times at which a query is evaluated.
struct Steps {
  int64_t start_ms = 0;
  int64_t step_ms = 1;
  size_t count = 1;

  int64_t at(size_t i) const { return start_ms + static_cast<int64_t>(i) * step_ms; }
  int64_t last_ms() const { return at(count - 1); }
};

/// The value of a row at a step at which its series has no sample. Calculations never give this NaN.
inline constexpr double kAbsent = std::bit_cast<double>(kStaleBits);
inline bool is_absent(double value) { return is_stale(value); }

/// A series with one value for each step. A scalar is one row without labels whose values are never absent.
struct Row {
  Labels labels;
  std::vector<double> values;
};
using Rows = std::vector<Row>;

/// Work on labels calls this for each row, with the memory of the labels and the number of values that it has added to
/// those of its input. An error ends the query.
using CountRow = std::function<Status(size_t label_bytes, size_t values)>;

void keep_labels(Labels& labels, const std::vector<std::string>& sorted_names);
void remove_labels(Labels& labels, const std::vector<std::string>& sorted_names);
/// Makes one row of rows with equal labels, in the place of the first one. Errors: invalid_request if two of them have
/// a value at the same step. Rows without any value go.
Status merge_equal(Rows& rows);
/// Errors: invalid_request if two rows have equal labels, whatever their values.
Status check_distinct(const Rows& rows);

}  // namespace weir::processor::promql
