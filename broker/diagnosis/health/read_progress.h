#pragma once
#include <deque>
#include <optional>

#include "base/views/views.h"
#include "broker/diagnosis/health/circling.h"

namespace weir::broker::health {

/// Follows one group in one partition. Pure.
///
/// The group's position is its commit. Without a commit it is what the group fetches, or else the end at the first
/// look. Waits are measured here, because the timestamps of records may be anything. A group that goes round in circles
/// does not move.
class ReadProgress {
 public:
  static constexpr int64_t kOverdueMs = 30'000;
  /// Flink commits only with its checkpoints. This is how long one may take while their interval is unknown.
  static constexpr int64_t kCheckpointDueMs = 600'000;

  /// Precondition, as for look(): the end of the log is known.
  ReadProgress(const service::GroupOffsetView& o, WallMillis now);
  /// Returns whether the commit has advanced. `is_ill`: the group has a warning.
  bool look(const service::GroupView& group, const service::GroupOffsetView& o, bool is_ill, WallMillis now);
  /// A reader has arrived after a break. The break does not count against it.
  void restart();

  Offset position() const { return position_; }
  int64_t left() const { return end_ - position_; }
  /// How long records have been waiting without a move.
  int64_t stood_ms() const { return now_ - stands_since_; }
  /// How long the oldest record has been waiting.
  int64_t waited_ms() const;
  /// How long it may stand, or a record may wait. That follows the longest pause of late.
  int64_t limit_ms() const;
  bool moves() const { return moved_ms_ > 0 && now_ - moved_ms_ < limit_ms(); }
  const Circling& circling() const { return circling_; }
  /// Its reader has fetched records that it has not committed.
  bool fetches_ahead() const { return fetches_ahead_; }
  /// Whether the commit stays beyond the end. The two come from different nodes, so a moment does not count.
  bool is_ahead() const;
  bool has_grown_since_commit() const { return end_ > end_at_commit_; }
  /// Records a second, over the last 30 to 60 s.
  double read_rate() const;
  double write_rate() const;

 private:
  struct Mark {
    WallMillis at;
    Offset position, end;
  };
  void move_to(Offset to, Offset log_start, bool is_ill);

  WallMillis now_;
  Offset position_, end_, end_at_commit_;
  std::optional<Offset> committed_;
  bool assigned_ = false, fetches_ahead_ = false, fetches_known_ = true;
  WallMillis stands_since_, moved_ms_ = 0;
  std::optional<int64_t> pause_ms_;  // none: it has not been seen to move
  int64_t longest_stand_ms_ = 0;     // This is the longest recent standstill, outages included.
  WallMillis paused_at_ = 0, committed_ms_ = 0;
  int64_t commit_gap_ms_ = kCheckpointDueMs;  // between its last two commits

  std::deque<Mark> waiting_;       // ends that it has not reached yet, oldest first
  Mark base_{}, next_{}, last_{};  // taken at moves, so that the steps of commits do not distort the rates
  Circling circling_;
  std::optional<Mark> ahead_;  // a commit that the partition has not reached since
};

}  // namespace weir::broker::health
