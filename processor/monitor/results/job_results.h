#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/host/table/job_scripts.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/results/result_series.h"

namespace weir::processor::monitor {

/// Follows the cluster's jobs, and has the monitor read their results. Lives on the event loop.
class JobResults final : public host::JobWatcher, private ResultSource {
 public:
  /// Before the monitor starts. The monitor must outlive this object.
  JobResults(service::Node& node, Monitor& monitor);
  ~JobResults() override { monitor_.set_results(nullptr); }

  std::vector<service::JobResultView> on_job(const host::JobDefinition& definition, const CompiledJob& job) override;
  void on_job_gone(const std::string& name) override;

 private:
  std::vector<service::SeriesTable> tables() const override;
  std::shared_ptr<RowReader> reader_of(const std::string& topic) const override;
  void renew_reader(const std::string& topic);

  service::Node& node_;
  Monitor& monitor_;
  std::map<std::string, std::vector<ResultTable>> tables_;     // by job
  std::map<std::string, std::shared_ptr<RowReader>> readers_;  // by topic
};

}  // namespace weir::processor::monitor
