#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/labels.h"

/// Samples as JSON records in topics (docs/monitor/monitoring.md).
namespace weir::processor {

struct MetricRecord {
  Labels labels;  // as in series.h
  Sample sample;
  std::string type;  // "counter", "gauge", "histogram" or "summary"; empty if unknown
  /// Set: the value is an increase since this time (0: unknown), which the store adds to the series' total.
  std::optional<int64_t> delta_since_ms{};
  // The rest is not written to topics.
  /// A hash of what tells the sample from others to its sender, but is no part of its labels and time; 0: nothing does.
  uint64_t origin = 0;
  std::string ignored_field{};  // the first one that is no label because it is not a string
};

/// `default_ms`: the time of a record without "timestamp". Errors: malformed, with the reason.
Result<MetricRecord> parse_metric_record(std::string_view json, int64_t default_ms);
/// The same for a record that a sender has pushed. It also sets `origin`.
Result<MetricRecord> parse_pushed_record(std::string_view json, int64_t default_ms);

/// Why to_json() would not give a record that can be read again, or nullptr.
const char* refuse_record(const MetricRecord& record);

/// For the log, about a record with an `ignored_field`.
std::string ignored_field_warning(const MetricRecord& record);

/// Whether a record can have this time.
bool is_metric_time(int64_t time_ms);
/// The time of a "timestamp" that is a number: milliseconds, or seconds if it is small. nullopt if it is too large.
std::optional<int64_t> metric_time(double timestamp);

std::string to_json(const MetricRecord& record);

/// Whether a record may have this type.
bool is_metric_type(std::string_view type);

/// Sorts the labels. In their names and the metric's, ASCII characters that need quotes in PromQL become `_`; those
/// outside ASCII stay. Removes empty labels, and all but the first of those with the same name. Labels that only get
/// the same name here become one, with `;` between the values, so that their series stay apart.
void normalize(Labels& labels);

}  // namespace weir::processor
