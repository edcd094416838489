#pragma once
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "base/service/backend.h"
#include "processor/host/job_definition.h"
#include "processor/job/job_info.h"

namespace weir::processor::host {

/// Value of the key "status/NAME": the state of a job as reported by the node that runs it.
std::string status_json(const JobDefinition& job, const processor::JobInfo& info, BrokerId node, WallMillis now);
/// The status of a job that could not be started.
std::string failed_status_json(const JobDefinition& job, const std::string& why, BrokerId node, WallMillis now);
/// How many rows outside systems have refused, by table, according to a status.
std::map<std::string, int64_t> refused_rows(std::string_view status);
/// What the job's user should know although it has not failed, according to a status.
std::vector<std::string> job_warnings(std::string_view status);
/// The dashboard's view of a job, without its script and plan. An empty `status` means that nothing is known yet.
service::JobView job_view(const JobDefinition& job, std::string_view status, WallMillis now);

/// The steps of a job's plan. Errors: those of its script, and whatever goes wrong in explaining it.
Result<std::vector<service::JobStepView>> plan_view(const std::string& sql);

/// Computes the rows per second of a job from the counters of its latest statuses.
class RowRates {
 public:
  /// Sets the rates of `view`, averaged over the last kSpan: 0 if the job is not running, unknown until there are
  /// samples from at least one second, also after a restart.
  void look(service::JobView& view, WallMillis now);

 private:
  static constexpr WallMillis kSpan = 10'000;
  struct Look {
    WallMillis at;
    int64_t rows_in, rows_out;
  };
  std::deque<Look> looks_;
};

}  // namespace weir::processor::host
