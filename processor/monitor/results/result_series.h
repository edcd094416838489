#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/backend.h"
#include "base/wire/record_batch.h"
#include "processor/expr/flat_json.h"
#include "processor/host/jobs/job_output_columns.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// A row of a job's output.
struct ResultRow {
  /// None if it is not a JSON object. Valid until the next call on this thread.
  static std::optional<ResultRow> parse(std::string_view json, WallMillis written_ms) {
    const auto fields = parse_flat_json(json);
    return fields ? std::optional(ResultRow{*fields, written_ms}) : std::nullopt;
  }

  std::span<const JsonField> fields;
  WallMillis written_ms = 0;
};

/// The output of a job whose rows are series: TABLE_COLUMN{key columns}, at the ends of windows.
struct ResultTable {
  std::string job, name, topic;
  host::OutputColumns columns;
  bool updating = false;  // a window has several rows, of which the last counts

  static std::vector<ResultTable> of(const processor::CompiledJob& compiled, const std::string& job = {});
  std::string metric_of(std::string_view column) const;
  /// Adds one sample for each metric of a row, and returns their time.
  WallMillis add(processor::SeriesStore& store, const ResultRow& row) const;
  /// None if it is not JSON.
  std::optional<WallMillis> add(processor::SeriesStore& store, std::string_view json, WallMillis written_ms) const {
    const auto row = ResultRow::parse(json, written_ms);
    return row ? std::optional(add(store, *row)) : std::nullopt;
  }
  /// A job that reads history writes millions of rows that are too old to keep. If that is true of all rows of the
  /// batch, counts their samples (NULLs included) and returns true, having parsed only the first and the last row.
  bool skip_if_too_old(processor::SeriesStore& store, const wire::RecordBatchView& batch) const;

  /// What the dashboard gets.
  service::SeriesTable shown() const { return {job, name, topic, columns.keys, columns.metrics}; }
  service::SeriesRow shown(const ResultRow& row) const;
};

}  // namespace weir::processor::monitor
