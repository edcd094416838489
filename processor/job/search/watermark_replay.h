#pragma once
#include <map>
#include <optional>
#include <vector>

#include "processor/job/core/window_wait.h"
#include "processor/job/search/window_trace.h"
#include "processor/ops/operator.h"
#include "processor/ops/windows/slices.h"

namespace weir::processor {

/// Repeats how a job has moved the watermarks of one input, and into which window each has put a record. Pure.
///
/// A watermark that follows only its partition's records is exact. The log does not record when a job has closed
/// windows by the clock (window_wait.h), or where its backlog ended, so both are derived from when the records arrived.
class WatermarkReplay {
 public:
  /// The job must outlive the replay.
  WatermarkReplay(const CompiledJob& job, const WindowTrace& trace, WallMillis created_ms);
  void set_partitions(size_t count) { partitions_.resize(count); }

  /// Whether the records of all partitions have to be offered in the order of their arrival, with pass_time().
  bool needs_time() const { return needs_time_; }
  bool follows_clock() const { return wait_.has_value(); }
  bool takes_late() const { return late_max_ms_ > 0; }

  /// The next records arrive at this time.
  void pass_time(WallMillis now_ms);
  int64_t watermark(PartitionId partition) const;
  /// Takes the value of the table's WATERMARK for the partition's next record.
  void offer(PartitionId partition, int64_t watermark);

  /// Windows follow the clock of the job's zone. These two convert to it.
  int64_t local_time(int64_t event_time) const { return zone_ ? zone_->to_local(event_time) : event_time; }
  int64_t local_watermark(int64_t watermark) const {
    return zone_ && watermark != kNoWatermark ? zone_->passed(watermark) : watermark;
  }
  /// Notes that a record has reached the GROUP BY after a watermark, and returns the time for which it counts. That is
  /// its own, unless the job moves it to an open window. All three are local.
  int64_t place(int64_t time, int64_t watermark);

 private:
  struct Partition {
    int64_t watermark = kNoWatermark, offered = kNoWatermark;
  };

  int64_t clock() const { return clock_zone_ ? clock_zone_->to_local(now_ms_) : now_ms_; }
  /// Describes the next window with records that closes, once the lowest watermark has come this far.
  void look_at_next_window(int64_t lowest, WindowWait::Look& look);

  const TimeZone* const zone_;        // null unless the event times are instants
  const TimeZone* const clock_zone_;  // null if they are
  std::optional<Slices> slices_;
  std::optional<WindowWait> wait_;
  bool needs_time_ = false;
  bool holds_backlog_ = false;  // until the time has passed the creation of the job
  int64_t late_max_ms_ = 0;
  const WallMillis created_ms_;
  WallMillis now_ms_;
  int64_t ceiling_;  // see JobCore::set_watermark_ceiling()
  std::vector<Partition> partitions_;
  int64_t raised_ = kNoWatermark;        // by the clock, for all partitions
  std::map<int64_t, bool> open_slices_;  // by their start: whether they have late records
};

}  // namespace weir::processor
