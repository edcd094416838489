#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/views/job_progress.h"
#include "base/views/problems.h"
#include "processor/host/table/job_status.h"
#include "processor/job/job_info.h"

namespace weir::processor::host {

/// Measures from the reports of one run how a job's event time, rows and checkpoints advance. The result stays the same
/// while the job is idle. Pure.
class JobProgress {
 public:
  JobProgress() = default;
  /// `last` is the job's latest status, from any node. `restart_reason` says why the run before this one has ended, if
  /// it could not continue.
  JobProgress(const JobStatus& last, const std::optional<std::string>& restart_reason, WallMillis now);

  const service::JobProgressView& look(const JobInfo& info, WallMillis now);
  /// The usage of the step that is nearest to the limit at which the job fails.
  std::optional<service::Usage> usage() const;

 private:
  void follow_rows(const JobInfo& info, bool arrived, WallMillis now);
  void follow_event_time(const JobInfo& info, bool arrived, WallMillis now);
  void follow_hold(const JobInfo& info, bool arrived, WallMillis now);
  void follow_late_versions(const JobInfo& info, WallMillis now);
  void follow_columns(const JobInfo& info, WallMillis now);
  void follow_sinks(const JobInfo& info, WallMillis now);
  void follow_load(const JobInfo& info, WallMillis now);

  /// The span whose load is being measured.
  struct Span {
    WallMillis since_ms = 0;
    JobInfo first{};
    int64_t unwritten = 0;  // the fewest rows that have waited in its second half
  };
  service::JobProgressView view_;
  JobInfo last_;
  WallMillis looked_ms_ = 0;
  std::optional<WallMillis> sink_failing_since_ms_;
  std::optional<WallMillis> holder_read_ms_;  // when the partition that holds a step last gave records
  std::optional<Span> span_;
};

}  // namespace weir::processor::host
