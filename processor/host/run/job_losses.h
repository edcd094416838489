#pragma once
#include <array>
#include <vector>

#include "base/views/problems.h"
#include "processor/host/jobs/job_status.h"
#include "processor/job/job_info.h"

namespace weir::processor::host {

/// Tells from the reports of a job's runners what it has newly left out of its results. Records that it reads again
/// after a restart are not new. Pure.
class JobLosses {
 public:
  enum class Reason : uint8_t { late, unreadable, deleted, refused, count };

  /// Before each run. `last`: the job's latest status, from any node; empty if it has none.
  void begin_run(const JobStatus& last);
  /// The losses since the previous report, for LossTally::count().
  std::vector<service::Loss> look(const JobInfo& info, WallMillis now);

 private:
  int64_t take_new(Reason reason, const JobInfo& info);

  // The highest totals so far. They go back with a checkpoint.
  int64_t read_ = 0, late_ = 0, skipped_ = 0, refused_ = 0;
  // Totals of the present run.
  int64_t dropped_ = 0, gone_ = 0;
  bool restored_ = false;
  // Sums in which the past fades.
  int64_t recently_read_ = 0;
  std::array<int64_t, static_cast<size_t>(Reason::count)> recently_lost_{};
  WallMillis faded_ms_ = 0;
};

}  // namespace weir::processor::host
