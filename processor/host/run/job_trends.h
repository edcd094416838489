#pragma once
#include "processor/host/table/job_status.h"

namespace weir::processor::host {

/// The trends of a job after one more report of its runner. They stay the same while its figures do, so an idle job
/// writes no status. What it has left out is counted by RecentRecords.
service::JobTrendsView job_trends(const JobStatus& before, const JobStatus& status, WallMillis now);

}  // namespace weir::processor::host
