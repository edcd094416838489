#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/service/backend.h"
#include "processor/formats/tables/result_reader.h"
#include "processor/monitor/host/job_succession.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// The job that a result belongs to.
struct ResultJob {
  std::string name{}, id{};
  WallMillis created_ms = 0;
};

/// The output of a job whose rows are series: TABLE_COLUMN{key columns}, at the ends of windows.
struct ResultTable {
  ResultJob job;
  std::string name, topic;
  std::vector<std::string> keys{}, metrics{};  // names of columns
  bool updating = false;                       // a window has several rows, of which the last counts
  bool takes_over = false;                     // it updates the open windows of a savepoint, whose rows stay valid
  std::shared_ptr<const CompiledJob> plan{};
  size_t output = 0;
  bool is_dense = false;  // its job gives a row for each window that has a record

  /// The outputs that write windows or groups to topics. Other rows would each be a series of their own. To be read,
  /// the plan must come from Registries::for_reading().
  static std::vector<ResultTable> of(const std::shared_ptr<const CompiledJob>& plan, const ResultJob& job = {});
  std::unique_ptr<ResultReader> reader() const { return std::make_unique<ResultReader>(*plan, output, job.id); }
  /// Whether a row counts among those of the jobs that have written to the topic, and which it replaces.
  JobSuccession::Verdict admit(JobSuccession& jobs, const ResultRow& row, bool may_stray = true) const;

  /// Adds one sample for each number of a row.
  void add(SeriesStore& store, const ResultRow& row) const;
  /// What the dashboard gets.
  service::SeriesTable shown() const { return {job.name, name, topic, keys, metrics}; }
  service::SeriesRow shown(const ResultRow& row) const;
};

/// The name of the metric of a table's column.
std::string result_metric(std::string_view table, std::string_view column);

}  // namespace weir::processor::monitor
