#pragma once
#include <map>
#include <vector>

#include "base/views/problems.h"
#include "processor/host/run/recent_records.h"
#include "processor/host/table/job_status.h"
#include "processor/job/job_info.h"

namespace weir::processor::host {

/// Tells from the reports of a job's runners what it has newly left out of its results. Records that it reads again
/// after a restart are not new. Pure.
class JobLosses {
 public:
  /// Before each run. `last`: the job's latest status, from any node; empty if it has none.
  void begin_run(const JobStatus& last);
  /// The losses since the previous report that no topic keeps, for LossTally::count().
  std::vector<service::Loss> look(const JobInfo& info, WallMillis now);
  const RecentRecords& recent() const { return recent_; }

 private:
  RecentRecords::PartitionLosses take_partitions(const JobInfo& info);

  // The highest totals so far. They go back with a checkpoint.
  int64_t read_ = 0, late_ = 0, skipped_ = 0, refused_ = 0;
  /// Totals of the present run.
  struct RunTotals {
    bool has_reported = false;
    int64_t dropped = 0, set_aside = 0, gone = 0;
    RecordCounts backlog{};
    std::map<std::pair<size_t, TopicPartition>, int64_t> left_out{};  // by input and partition
  };
  RunTotals run_;
  RecentRecords recent_;
};

}  // namespace weir::processor::host
