#pragma once
#include <deque>
#include <map>

#include "processor/host/table/job_status.h"
#include "processor/job/core/record_counts.h"

namespace weir::processor::host {

/// Counts the recent records of a job, and those of them that it has left out (base/views/left_out.h). Recent are the
/// last 30 seconds, or the last 400 records of an hour if those are more, so the share means the same at any rate.
/// The figures change only with a loss. Pure.
class RecentRecords {
 public:
  struct PartitionLoss {
    int64_t records = 0;
    Offset last = 0;  // see PartitionProgress::left_out_at
  };
  using PartitionLosses = std::map<TopicPartition, PartitionLoss>;
  /// What has happened since the previous report of the job's runner.
  struct Report {
    WallMillis at_ms = 0;
    RecordCounts counts{};
    PartitionLosses partitions{};
  };

  /// Takes over the figures of the job's latest status, unless it has its own.
  void continue_from(const JobStatus& last);
  void add(Report report);
  /// Whether so much is left out that it is a warning.
  bool warns(WallMillis now) const;
  /// Enters the figures into the trends of the status, and marks the partitions that they are about.
  void add_to(JobStatus& status) const;

 private:
  void forget_old_reports(WallMillis now);
  void sum_up(WallMillis now);

  std::deque<Report> reports_;  // those with records, the oldest first
  service::JobTrendsView figures_;
  PartitionLosses partitions_;
};

}  // namespace weir::processor::host
