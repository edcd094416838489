#pragma once
#include <cstdint>
#include <optional>

#include "base/util/types.h"

namespace weir::processor {

/// Decides when the windows over one input stop waiting for partitions that are silent or behind
/// ('scan.watermark.max-wait'). Pure.
///
/// A window has ended when the fastest partition has passed it, and the clock has, too. While no later record comes,
/// event time passes with the clock from the newest record on, so a sender that is always late loses nothing by its
/// pauses. Records that were there before the job, or a minute ago, are taken to be the last ones. A window that has
/// ended closes after the wait.
///
/// When all requests hang, their records come late and hold event time back. So a window that has taken late records
/// stays open for little more than its length. That is slower than the records advance, so they catch up with it.
class WindowWait {
 public:
  struct Look {
    MonoTime now;
    WallMillis wall_ms = 0;        // as an event time
    int64_t highest = INT64_MIN;   // watermark of a partition that flows into the same steps
    int64_t newest = INT64_MIN;    // watermark of a record; see PartitionProgress::offered_watermark
    int64_t due = INT64_MAX;       // the watermark at which the next window closes
    int64_t last_due = INT64_MIN;  // and the one at which the last window of the newest record does, if that is known
    int64_t late_window_ms = 0;    // the length of that window, if it has taken late records
    bool has_read_all = false;
  };
  static constexpr Duration kLongSilence = std::chrono::minutes(1);

  /// See JobCore::set_watermark_ceiling(). It is this far ahead of the clock, so that it need not move often.
  static constexpr int64_t kCeilingLeadMs = 10'000;
  static int64_t ceiling_at(WallMillis now) { return now + kCeilingLeadMs; }
  /// Whether the ceiling has to follow the clock, because it holds records back or the clock has gone back.
  static bool is_stale(int64_t ceiling, const Look& at) {
    return (ceiling < at.wall_ms && ceiling < at.newest) || ceiling > ceiling_at(at.wall_ms) + kCeilingLeadMs;
  }

  /// `is_new`: the job has never read a record.
  WindowWait(Duration wait, bool is_new) : wait_(wait), only_old_records_(is_new) {}

  /// Returns the watermark to which partitions without unread records are raised, if any.
  std::optional<int64_t> look(const Look& at);

 private:
  /// How far event time has come for the fastest partition.
  int64_t follow(const Look& at);
  bool has_held_late_records(const Look& at);

  struct Ended {
    MonoTime at;
    int64_t up_to;
  };
  Duration wait_;
  bool only_old_records_, has_caught_up_ = false;
  int64_t newest_ = INT64_MIN;
  MonoTime silent_since_{};
  std::optional<Ended> ended_, late_since_;
};

}  // namespace weir::processor
