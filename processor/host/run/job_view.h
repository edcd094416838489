#pragma once
#include <deque>

#include "base/service/backend.h"
#include "processor/host/table/job_definition.h"
#include "processor/job/job_info.h"

namespace weir::processor::host {

/// What a runner on `node` reports, without its time.
JobStatus status_of(const JobDefinition& job, const processor::JobInfo& info, BrokerId node);
/// The dashboard's view of a job, without its script and plan. A status that the job does not own counts as none.
service::JobView job_view(const JobDefinition& job, const JobStatus& status, WallMillis now);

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
