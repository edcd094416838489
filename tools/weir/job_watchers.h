#pragma once
#include <string>
#include <vector>

#include "processor/host/table/job_scripts.h"
#include "processor/monitor/alerting/alert_host.h"
#include "tools/cli/monitor/job_metrics.h"

namespace weir::main {

/// Tells both the series and the alert rules about the cluster's jobs.
class JobWatchers final : public processor::host::JobWatcher {
 public:
  JobWatchers(processor::host::JobWatcher& results, processor::monitor::AlertHost& alerts)
      : results_(results), alerts_(alerts) {}

  std::vector<service::JobResultView> on_job(const processor::host::JobDefinition& definition,
                                             const processor::CompiledJob& job) override {
    results_.file_access = file_access;
    std::vector<service::JobResultView> views = results_.on_job(definition, job);
    alerts_.set_job_metrics(definition.name, cli::metrics_of_job(definition.name, definition.created_ms, job));
    return views;
  }
  void on_job_gone(const std::string& name) override {
    results_.on_job_gone(name);
    alerts_.set_job_metrics(name, {});
  }

 private:
  processor::host::JobWatcher& results_;
  processor::monitor::AlertHost& alerts_;
};

}  // namespace weir::main
