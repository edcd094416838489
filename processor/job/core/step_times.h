#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "processor/job/core/partition_progress.h"
#include "processor/plan/time_sources.h"

namespace weir::processor {

/// The partition that keeps a step from giving the rows that it holds.
struct StepHold {
  size_t node = 0;
  int input = 0;
  PartitionId partition = 0;
  int64_t due = 0;                // the watermark at which the step next gives rows
  int64_t watermark = INT64_MIN;  // the partition's
  int64_t others = INT64_MIN;     // the highest watermark of the step's other partitions

  bool is_overdue() const { return others >= due; }
};

/// Decides how far the event time of each step has come: to the least watermark of the partitions that have a say in
/// it, or to the highest of all if none has. A step is never behind a later one that takes its rows. Pure.
///
/// A partition that rests may have got records meanwhile. So time passes it only as far as somebody has confirmed,
/// after a look at the log. That delays rows, and changes none.
class StepTimes {
 public:
  using Partitions = std::vector<std::vector<PartitionProgress>>;  // by input
  using ByNode = std::vector<int64_t>;

  /// `partitions` must outlive this. Without `needs_confirmation`, every time counts as confirmed.
  StepTimes(const CompiledJob& job, const Partitions& partitions, bool needs_confirmation);

  /// The watermarks that hold if the resting partitions have no unread records.
  ByNode reached() const { return watermarks(false); }
  /// The watermarks to which the steps may go now.
  ByNode allowed() const { return watermarks(true); }
  /// The resting partitions have had no unread records since reached() gave at least these times.
  void confirm(const ByNode& times);

  /// None if the step may give the rows that are `due`.
  std::optional<StepHold> hold(size_t node, int64_t due) const;
  const StepSources& step(size_t node) const { return steps_[node]; }
  /// The inputs that meet this one in a timed step, itself included. Empty if no such step takes it.
  const std::vector<int>& peers(int input) const { return peers_[static_cast<size_t>(input)]; }
  /// Whether timed steps take the input, and all of them as versions.
  bool is_only_versions(int input) const;

 private:
  ByNode watermarks(bool only_confirmed) const;

  const std::vector<PlanNode>& nodes_;
  const Partitions& partitions_;
  const std::vector<StepSources> steps_;
  std::vector<std::vector<int>> peers_;  // by input
  ByNode confirmed_;
};

}  // namespace weir::processor
