#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/util/topic_partition.h"
#include "base/views/views.h"
#include "broker/diagnosis/health/read_progress.h"
#include "broker/diagnosis/health/recurrence.h"

namespace weir::broker::health {

/// The one judge of a group, from one look at it after another. Pure. The first verdict that fits holds:
///
///   ahead        a commit stays beyond the end of its partition
///   behind       members are replaced again and again, and that does harm (rejoining, or overrunning if they
///                exceed max.poll.interval.ms); a rebalance does not end (rebalancing)
///   none         no record is overdue (ReadProgress)
///   behind       somebody reads, but no overdue partition moves (stuck), or these have no reader (unread)
///   catching_up  somebody reads, and will be done within an hour
///   behind       somebody reads
///   stopped      nobody reads, and its last reader has failed (timed_out, hung, failed, silent), or it is about to
///                lose records that it read regularly (retention)
///   idle         nobody reads, because its run has ended
class GroupJudge {
 public:
  /// Makes the verdict, and sets the rates and `has_ended` of the group, which needs its lags in time.
  void judge(service::GroupView& group, WallMillis now);
  const std::optional<service::BacklogView>& backlog() const { return backlog_; }

 private:
  struct Tally;
  void follow_members(const service::GroupView& group, WallMillis now);
  Tally follow_partitions(const service::GroupView& group, WallMillis now);
  std::optional<service::BacklogView> unrest(const Tally& tally, WallMillis now) const;
  std::optional<service::BacklogView> verdict(const service::GroupView& group, const Tally& tally) const;
  /// Why a group without readers needs attention; empty if its run has ended.
  service::BacklogCause cause_of_stop(const service::GroupView& group, const Tally& tally) const;
  bool reads_regularly() const;

  std::map<TopicPartition, ReadProgress> partitions_;
  /// Holds each topic's last partition at the time when the group was first seen on it.
  std::map<std::string, PartitionId> last_partitions_;
  std::set<std::string> deserted_;  // topics whose reader has failed while other members stayed
  size_t members_ = 0;
  WallMillis joined_ms_ = 0;  // when it was last seen with more members than before
  std::optional<service::BacklogView> backlog_;
  WallMillis looked_ms_ = 0, members_ms_ = 0, settled_ms_ = 0;  // when it was last seen at all, with members, stable
  WallMillis first_kept_up_ms_ = 0, last_kept_up_ms_ = 0;       // commits that left only fresh records
  int64_t commits_ = 0;                                         // looks that found a new one
  bool ran_before_ = false;                                     // it was at work before its coordinator took over
  bool may_have_ended_ = false;  // it was seen to fetch, or its last commit was old at the first look
  bool had_work_ = true;         // as far as is known, its last members had records to read
  WallMillis departure_ms_ = 0;
  service::BacklogCause failure_ = service::BacklogCause::none;  // how its last reader failed, if it did
  // Rounds in which members were replaced: all, those since the last commit, and those that disturbed other members.
  int32_t rounds_ = 0, fruitless_rounds_ = 0, shared_rounds_ = 0;
  Recurrence turnover_;
};

/// The judges of all groups.
class BacklogWatch {
 public:
  void judge(service::GroupsView& view);
  std::optional<service::BacklogView> backlog_of(const std::string& group) const;

 private:
  std::map<std::string, GroupJudge> groups_;
};

}  // namespace weir::broker::health
