#pragma once
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/util/topic_partition.h"
#include "base/views/views.h"

namespace weir::broker::health {

/// Decides which groups have a backlog, from one look at their offsets after another. Pure.
///
/// A partition is overdue when its oldest unread record is kOverdueMs old (less if its members commit often), and has
/// waited longer than the group usually takes to commit. The wait is measured here, because the timestamps of records
/// may be anything. Without a commit, only records that arrive while a member has the partition count: it may have
/// begun at the end.
///
/// A group with overdue partitions is
///   catching_up  if at its present pace it is done within minutes;
///   behind       else, if it has members or moves;
///   stopped      else, if its lag has grown since it last moved, and it has committed within kAbandonedMs;
///   idle         else.
class BacklogWatch {
 public:
  static constexpr int64_t kOverdueMs = 30'000, kAbandonedMs = 3'600'000;

  /// The view needs its lags in time.
  void look(const service::GroupsView& view);
  std::optional<service::BacklogView> backlog_of(const std::string& group) const;

 private:
  struct Sample {
    WallMillis at;
    Offset end;
    int64_t lag;
  };
  struct Partition {
    Offset position = 0;
    WallMillis moved_ms = 0;
    int64_t lag_when_moved = 0;
    WallMillis waits_since = 0;  // records have waited, and it has not moved
    int64_t pause_ms = 0;        // before the last commit, if that caught up
    std::deque<Sample> waiting;  // ends that it has not reached yet, oldest first
    int64_t commit_gap_ms = 0;   // between its last two moves

    int64_t patience_ms() const;
    int64_t overdue_ms() const;
    void step(Offset to, Offset end, WallMillis now);
  };
  struct Group {
    std::map<TopicPartition, Partition> partitions;
    std::optional<service::BacklogView> backlog;
  };
  static Group step(Group before, const service::GroupView& group, WallMillis now);

  std::map<std::string, Group> groups_;
};

}  // namespace weir::broker::health
