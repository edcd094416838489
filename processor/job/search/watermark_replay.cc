#include "processor/job/search/watermark_replay.h"

#include <algorithm>
#include <utility>

#include "processor/job/search/arrival_order.h"

namespace weir::processor {

WatermarkReplay::WatermarkReplay(const CompiledJob& job, const WindowTrace& trace, WallMillis created_ms)
    : zone_(trace.time->type.is_instant() ? job.zone.get() : nullptr),
      clock_zone_(zone_ ? nullptr : job.zone.get()),
      created_ms_(created_ms),
      now_ms_(created_ms),
      ceiling_(WindowWait::ceiling_at(clock())) {
  if (!trace.groups || !is_aligned(trace.groups->window.kind)) return;
  const SourceOptions& source = job.inputs[static_cast<size_t>(trace.input)].table.source;
  slices_ = Slices{trace.groups->window};
  late_max_ms_ = trace.groups->late_max_ms;
  holds_backlog_ = source.holds_backlog;
  if (source.max_wait_ms > 0) wait_.emplace(std::chrono::milliseconds(source.max_wait_ms), true);
  needs_time_ = wait_ || holds_backlog_;
}

int64_t WatermarkReplay::watermark(PartitionId partition) const {
  return holds_backlog_ ? kNoWatermark : std::max(partitions_[static_cast<size_t>(partition)].watermark, raised_);
}

/// The rule is that of RowLane::follow_watermark().
void WatermarkReplay::offer(PartitionId partition, int64_t watermark) {
  Partition& at = partitions_[static_cast<size_t>(partition)];
  if (wait_) {
    if (watermark < std::min(std::max(at.watermark, raised_), at.offered)) return;
    watermark = std::min(watermark, std::exchange(at.offered, watermark));
    if (watermark > ceiling_) return;
  }
  at.watermark = std::max(at.watermark, watermark);
}

/// The rule is that of WindowAggregate::place_rows().
int64_t WatermarkReplay::place(int64_t time, int64_t watermark) {
  if (!slices_) return time;
  const int64_t closed_at = slices_->last_end(slices_->slice_of(time)) - 1;
  const bool is_late = closed_at <= watermark;
  if (is_late && (!takes_late() || closed_at + late_max_ms_ < watermark)) return time;
  if (is_late) time = watermark + 1;
  if (wait_) open_slices_[slices_->slice_of(time)] |= is_late;
  return time;
}

void WatermarkReplay::look_at_next_window(int64_t lowest, WindowWait::Look& look) {
  const int64_t fired = local_watermark(lowest);
  while (!open_slices_.empty() && slices_->last_end(open_slices_.begin()->first) - 1 <= fired)
    open_slices_.erase(open_slices_.begin());
  look.due = kEndOfInput;
  look.late_window_ms = 0;
  if (open_slices_.empty()) return;
  const int64_t end = slices_->first_end(open_slices_.begin()->first, fired);
  look.due = zone_ ? zone_->passes_at(end - 1) : end - 1;
  if (std::any_of(open_slices_.begin(), open_slices_.lower_bound(end), [](const auto& slice) { return slice.second; }))
    look.late_window_ms = slices_->window.slice_ms;
}

void WatermarkReplay::pass_time(WallMillis now_ms) {
  if (now_ms <= now_ms_) return;
  holds_backlog_ = false;
  WindowWait::Look look{.has_read_all = true};
  int64_t lowest = kEndOfInput;
  for (const Partition& at : partitions_) {
    lowest = std::min(lowest, at.watermark);
    look.highest = std::max(look.highest, at.watermark);
    look.newest = std::max(look.newest, at.offered);
  }
  // The steps grow with the silence, so that a pause of years takes no more than a few thousand.
  constexpr int64_t kStepsPerSilence = 128;
  for (const WallMillis since_ms = now_ms_; wait_ && now_ms_ < now_ms;) {
    look.now = MonoTime() + std::chrono::milliseconds(now_ms_ - created_ms_);
    look.wall_ms = clock();
    if (WindowWait::is_stale(ceiling_, look)) ceiling_ = WindowWait::ceiling_at(clock());
    look_at_next_window(std::max(lowest, raised_), look);
    raised_ = std::max(raised_, wait_->look(look).value_or(raised_));
    if (look.due == kEndOfInput) break;
    now_ms_ += std::max(ArrivalOrder::kStepMs, (now_ms_ - since_ms) / kStepsPerSilence);
  }
  now_ms_ = now_ms;
}

}  // namespace weir::processor
