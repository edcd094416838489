#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "processor/job/core/job_core.h"
#include "processor/job/core/row_lane.h"

namespace weir::processor {

/// Brings what was fetched to the operators: cuts it into pieces, which the workers read in parallel and the operators
/// take in order. Where a GROUP BY over windows comes next (ScanPlan::to_windows) and has far fewer groups than rows,
/// several workers also group the rows, and the operator merges their groups. The results are the same either way.
class Intake {
 public:
  /// The arguments must outlive it.
  Intake(const CompiledJob& job, const JobCoreOptions& options, OperatorGraph& graph, RowLane::Partitions& partitions,
         SideRecords& side, const std::vector<std::optional<ScanPlan>>& scans);
  ~Intake();

  /// Takes everything up to the first failure. The operators run on the calling thread; without `share`, it also does
  /// all the reading. `on_step` is called on it between two pieces, every few megabytes, and returns false to stop.
  std::optional<RowLane::Failure> take(const std::vector<FetchedBatches>& fetched, bool share,
                                       const std::function<bool()>& on_step);
  RowLane& rows() { return lane_; }
  /// How many rows the workers have grouped.
  int64_t rows_grouped() const { return rows_grouped_; }
  /// See JobStats.
  const RecordCounts& backlog() const { return backlog_; }

 private:
  class Round;
  class Slot;
  struct Task;
  std::vector<Piece> cut(const std::vector<FetchedBatches>& fetched) const;
  bool can_group(int input) const;
  std::vector<Piece> in_turns(std::vector<Piece> pieces) const;
  std::vector<Task> plan_tasks(const std::vector<Piece>& pieces, bool share) const;
  RecordCounts counts() const;
  bool take_and_count(Slot& slot, const Task& task);

  const CompiledJob& job_;
  const JobCoreOptions& options_;
  const OperatorGraph& graph_;
  RowLane::Partitions& partitions_;
  const SideRecords& side_;
  const std::vector<std::optional<ScanPlan>>& scans_;  // by input
  RowLane lane_;
  std::vector<std::unique_ptr<Slot>> slots_;  // of the pipeline
  std::vector<int> backoff_rounds_;           // by input: rounds until grouping is tried again
  int64_t rows_grouped_ = 0;
  RecordCounts backlog_;
};

}  // namespace weir::processor
