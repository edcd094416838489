#include "tools/cli/monitor/job_metrics.h"

#include "processor/monitor/results/result_series.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::cli {

processor::monitor::JobMetrics metrics_of_job(const std::string& name, int64_t created_ms,
                                              const processor::CompiledJob& job) {
  processor::monitor::JobMetrics out;
  const auto plan = std::make_shared<const processor::CompiledJob>(job);
  for (const processor::monitor::ResultTable& table : processor::monitor::ResultTable::of(plan)) {
    const service::SeriesTable columns = table.shown();
    processor::Labels labels;
    for (const std::string& key : columns.keys) labels.push_back({key, key});
    processor::normalize(labels);
    processor::monitor::JobMetric metric{name, columns.topic, {}, created_ms};
    for (const processor::Label& label : labels) metric.labels.push_back(label.name);
    for (const std::string& column : columns.metrics)
      out.emplace(processor::monitor::result_metric(table.name, column), metric);
  }
  return out;
}

}  // namespace weir::cli
