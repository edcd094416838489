#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/host/jobs/job_scripts.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/results/result_series.h"

namespace weir::processor::monitor {

/// Follows the cluster's jobs, and has the monitor read their results. Lives on the event loop.
class JobResults final : public host::JobWatcher, private ResultSource {
 public:
  using Tables = std::vector<std::shared_ptr<const ResultTable>>;
  /// Before the monitor starts. The monitor must outlive this object.
  JobResults(service::Node& node, Monitor& monitor);
  ~JobResults() override { monitor_.set_results(nullptr); }

  void on_job(const host::JobDefinition& definition, const CompiledJob& job) override;
  void on_job_gone(const std::string& name) override;

 private:
  std::vector<service::SeriesTable> tables() const override;
  std::shared_ptr<const RowReader> reader_of(const std::string& topic) const override;

  service::Node& node_;
  Monitor& monitor_;
  std::map<std::string, Tables> tables_;  // by job
};

}  // namespace weir::processor::monitor
