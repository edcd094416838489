#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// A column of a job's results. It has series only once the job has written a window.
struct JobMetric {
  std::string job, topic;
  std::vector<std::string> labels;
  int64_t created_ms = 0;  // when the job was submitted
};
using JobMetrics = std::multimap<std::string, JobMetric>;  // by the metric's name

/// The names of the metrics that exist, or are about to. It is a copy, so any thread may use it.
struct MetricCatalog {
  /// Takes the metrics of the jobs whose results `reader` may read.
  static MetricCatalog of(const SeriesStore& store, const JobMetrics& jobs, const auth::Rights& reader);

  /// The metrics that somebody who wrote the unknown `name` may have meant: those that differ from it by a prefix or a
  /// suffix, or else one with a similar spelling. Names only what `source` or `of_jobs` shows to the reader.
  std::vector<std::string> meant_by(const std::string& name, const SeriesSource& source, int64_t time_ms) const;

  std::vector<std::string> stored{};  // The reader may not be allowed to see all of these.
  JobMetrics of_jobs{};
  std::set<std::string> recorded{};  // by rules, which may not have been evaluated yet
};

}  // namespace weir::processor::monitor
