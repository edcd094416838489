#include "broker/diagnosis/health/backlog_watch.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string_view>
#include <utility>

namespace weir::broker::health {
namespace {

using service::BacklogCause;
using service::BacklogKind;
using service::BacklogView;
using service::GroupOffsetView;
using service::GroupView;

constexpr int64_t kCommitTakesMs = 6000;  // clients commit every five seconds by default
constexpr int64_t kFreshRecordMs = 10'000, kRegularMs = 20'000, kTopicInUseMs = 600'000;
constexpr int64_t kRebalanceMsMax = 60'000;  // one may wait for a session to time out, which takes 45 s by default
constexpr int64_t kStormRounds = 4, kStormPaceMs = 60'000, kFruitlessRounds = 3;
constexpr int64_t kScheduledPaceMsMin = 50'000;  // cron starts a script at most once a minute
constexpr int64_t kRegularCommits = 100, kInUseMs = 86'400'000;
constexpr int64_t kLossNoticeMsMax = 86'400'000;
constexpr double kCatchUpSeconds = 3600, kRateNoise = 0.1;
constexpr size_t kPlacesMax = 16;

/// A group keeps its commits in the topics that it no longer reads.
std::set<std::string_view> topics_in_use(const GroupView& group) {
  std::set<std::string_view> assigned, committed;
  for (const GroupOffsetView& o : group.offsets) {
    if (!o.member_id.empty()) assigned.insert(o.topic);
    const bool is_recent = o.committed_ms == 0 || o.committed_ms + kTopicInUseMs >= group.committed_ms;
    // The consumers of a copy are in the other cluster.
    if (o.committed && is_recent && !o.copied) committed.insert(o.topic);
  }
  return assigned.empty() ? committed : assigned;
}

bool expires_soon(const GroupOffsetView& o) {
  return o.retention_ms > 0 && o.lag_ms > o.retention_ms - std::min(o.retention_ms / 4, kLossNoticeMsMax);
}

/// An open transaction is a problem of its own. A commit may lie before the marker of the last one.
bool waits_for_transaction(const GroupOffsetView& o, Offset position) {
  return o.last_stable && o.last_stable < o.log_end && position + 1 >= o.last_stable &&
         std::max(position, o.fetched.value_or(0)) <= o.last_stable;
}

void add_place(BacklogView& to, const GroupOffsetView& o, const ReadProgress& p) {
  const Circling& circling = p.circling();
  if (to.places.empty() && circling.is_circle()) to.times = circling.returns();
  if (to.places.size() < kPlacesMax)
    to.places.push_back({o.topic, o.partition, circling.is_circle() ? circling.top() : p.position()});
  ++to.partitions;
}

BacklogView with_verdict(BacklogView figures, BacklogKind kind, BacklogCause cause = BacklogCause::none) {
  figures.kind = kind;
  figures.cause = cause;
  return figures;
}

}  // namespace

/// What one look has found in the partitions.
struct GroupJudge::Tally {
  double read_rate = 0, write_rate = 0;
  bool is_ahead = false, moves = false;
  // The rest is about the overdue partitions.
  BacklogView overdue, unread;
  double gain = 0, inflow = 0;  // records a second
  bool works_off = false, fetches = false, has_grown = false, expires_soon = false;
};

bool GroupJudge::reads_regularly() const {
  return ran_before_ || last_kept_up_ms_ - first_kept_up_ms_ >= kRegularMs || commits_ >= kRegularCommits;
}

void GroupJudge::follow_members(const GroupView& group, WallMillis now) {
  const bool has_members = !group.members.empty();
  if (looked_ms_ == 0) {
    rounds_ = group.rounds;
    settled_ms_ = now;
    // If the coordinator has seen nothing of the group, the age of its last commit says whether it was in use.
    if (group.committed_ms && !group.rebalance_ms && !group.departure && !group.has_committers) {
      ran_before_ = has_members || now - *group.committed_ms < kInUseMs;
      may_have_ended_ = !ran_before_;
    }
  } else if (group.members.size() > members_) {
    joined_ms_ = now;
    if (members_ == 0 && failure_ == BacklogCause::timed_out && commits_ == 1)
      commits_ = 0;  // the next run of a script
  }
  members_ = group.members.size();
  if (has_members && now - members_ms_ > ReadProgress::kOverdueMs && members_ms_ < looked_ms_)
    for (auto& [tp, p] : partitions_) p.restart();
  if (has_members) members_ms_ = now;
  if (!has_members || group.state == "Stable" || group.state == "NotReady") settled_ms_ = now;

  if (group.departure && group.departure->time_ms != departure_ms_) {
    const service::DepartureView& gone = *group.departure;
    departure_ms_ = gone.time_ms;
    // A consumer that is closed commits first. One that hangs does not, and its client leaves for it.
    const auto hung = [&](const auto& entry) {
      return entry.second.left() > 0 && entry.second.waited_ms() >= gone.poll_interval_ms - kCommitTakesMs &&
             entry.second.stood_ms() >= gone.poll_interval_ms - 2 * kCommitTakesMs;
    };
    const bool was_closed = gone.time_ms - group.committed_ms.value_or(0) < 1000;
    const bool was_stuck = backlog_ &&
                           (backlog_->cause == BacklogCause::stuck || fruitless_rounds_ >= kFruitlessRounds);
    const bool has_hung = gone.poll_interval_ms > 0 && std::ranges::any_of(partitions_, hung);
    failure_ = gone.timed_out ? BacklogCause::timed_out
               : was_closed   ? BacklogCause::none
               : has_hung     ? BacklogCause::hung
               : was_stuck    ? BacklogCause::failed
                              : BacklogCause::none;
    // A member that has joined since the last commit in a topic is a successor, which may read other topics.
    for (const GroupOffsetView& o : group.offsets)
      if (failure_ != BacklogCause::none && gone.others_stayed && o.committed_ms >= joined_ms_ &&
          partitions_.contains({o.topic, o.partition}))
        deserted_.insert(o.topic);
  }
  if (std::exchange(rounds_, group.rounds) < group.rounds) {
    if (turnover_.is_over(now)) fruitless_rounds_ = shared_rounds_ = 0;
    turnover_.add(now);
    fruitless_rounds_ += had_work_ ? 1 : 0;
    shared_rounds_ += group.departure && group.departure->others_stayed ? 1 : 0;
  }
}

GroupJudge::Tally GroupJudge::follow_partitions(const GroupView& group, WallMillis now) {
  const std::set<std::string_view> in_use = topics_in_use(group);
  const bool is_ill = backlog_ && (backlog_->kind == BacklogKind::behind || backlog_->kind == BacklogKind::stopped);
  const bool is_assigned = std::ranges::any_of(group.offsets, [](const auto& o) { return !o.member_id.empty(); });
  auto before = std::exchange(partitions_, {});
  const auto last_before = std::exchange(last_partitions_, {});
  Tally out;
  bool has_committed = false, has_work = false;
  for (const GroupOffsetView& o : group.offsets) {
    const auto last = last_before.find(o.topic);
    last_partitions_[o.topic] = last == last_before.end() ? o.partition : last->second;
    const bool was_added = last != last_before.end() && o.partition > last->second;
    if (!o.member_id.empty()) deserted_.erase(o.topic);
    if (!in_use.contains(o.topic) && !(o.committed && deserted_.contains(o.topic))) continue;
    // Consumers that assign their partitions themselves may leave some out on purpose.
    if (!o.committed && !is_assigned && !was_added) continue;
    const TopicPartition tp{o.topic, o.partition};
    partitions_.insert(before.extract(tp));
    if (!o.log_end) continue;  // its leader is not known
    ReadProgress& p = partitions_.try_emplace(tp, o, now).first->second;
    if (p.look(group, o, is_ill, now)) {
      has_committed = true;
      if (p.left() == 0 || (o.lag_ms && *o.lag_ms < kFreshRecordMs))
        last_kept_up_ms_ = group.committed_ms.value_or(now);
    }
    if (waits_for_transaction(o, p.position())) p.restart();
    may_have_ended_ |= o.fetched > o.fetched_from;
    has_work |= p.left() > 0 || (!o.committed && o.fetched > o.fetched_from);
    out.read_rate += p.read_rate();
    out.write_rate += p.write_rate();
    out.is_ahead |= p.is_ahead();
    out.moves |= p.moves();

    // A group without readers may have been waiting for long before the first look.
    const int64_t silent_ms = std::min(o.lag_ms.value_or(0), now - group.committed_ms.value_or(now));
    const bool is_deserted = group.members.empty() && p.waited_ms() >= kCommitTakesMs && silent_ms >= p.limit_ms();
    if (p.left() == 0 || (p.waited_ms() < p.limit_ms() && !is_deserted)) continue;
    add_place(out.overdue, o, p);
    if (o.member_id.empty() && !o.fetched && (group.members.empty() ? !o.committed : group.state == "Stable"))
      add_place(out.unread, o, p);
    out.overdue.age_ms = std::max({out.overdue.age_ms, p.waited_ms(), o.lag_ms.value_or(0)});
    out.overdue.records += p.left();
    out.gain += p.read_rate() - p.write_rate();
    out.inflow += p.write_rate();
    out.works_off |= p.moves();
    out.fetches |= p.fetches_ahead();
    out.has_grown |= p.has_grown_since_commit() || (o.lag_ms && *o.lag_ms < now - group.committed_ms.value_or(now));
    out.expires_soon |= expires_soon(o);
  }
  if (first_kept_up_ms_ == 0) first_kept_up_ms_ = last_kept_up_ms_;
  if (is_assigned || !partitions_.empty()) had_work_ = has_work;
  if (has_committed) {
    ++commits_;
    fruitless_rounds_ = 0;
    if (!group.departure && looked_ms_ > 0) failure_ = BacklogCause::none;
  }
  return out;
}

std::optional<BacklogView> GroupJudge::unrest(const Tally& tally, WallMillis now) const {
  if (const auto series = turnover_.lasting(now)) {
    // A job that runs every minute, reads what is there and leaves, harms nobody.
    const int64_t pace_ms = (series->last_ms - series->since_ms) / (series->times - 1);
    const bool disturbs_others = shared_rounds_ >= kStormRounds &&
                                 series->last_ms - series->since_ms <= series->times * kStormPaceMs;
    const bool crashes = failure_ == BacklogCause::timed_out && (shared_rounds_ > 0 || pace_ms < kScheduledPaceMsMin);
    const bool falls_behind = tally.overdue.records > 0 && tally.gain <= 0 && now - members_ms_ <= kRegularMs;
    if (fruitless_rounds_ >= kFruitlessRounds || falls_behind || crashes || failure_ == BacklogCause::hung ||
        disturbs_others)
      return BacklogView{BacklogKind::behind, series->since_ms, now - series->since_ms, BacklogCause::rejoining,
                         series->times};
  }
  if (now - settled_ms_ < kRebalanceMsMax) return std::nullopt;
  return BacklogView{BacklogKind::behind, settled_ms_, now - settled_ms_, BacklogCause::rebalancing};
}

BacklogCause GroupJudge::cause_of_stop(const GroupView& group, const Tally& tally) const {
  // A script that commits once and exits without closing its consumer times out, too.
  if (failure_ != BacklogCause::none &&
      (failure_ != BacklogCause::timed_out || !group.departure || commits_ > 1 || ran_before_))
    return failure_;
  // Consumers that assign their partitions themselves never say that they leave.
  const bool has_left = group.departure || (departure_ms_ > 0 && departure_ms_ >= group.committed_ms);
  const bool may_leave_silently = !has_left && (group.has_committers || group.generation.value_or(0) == 0);
  if (may_leave_silently && tally.has_grown && (reads_regularly() || !may_have_ended_)) return BacklogCause::silent;
  return tally.expires_soon && reads_regularly() ? BacklogCause::retention : BacklogCause::none;
}

std::optional<BacklogView> GroupJudge::verdict(const GroupView& group, const Tally& tally) const {
  BacklogView figures = tally.overdue;
  if (figures.records == 0) return std::nullopt;
  const bool has_reader = !group.members.empty() || (!group.departure && (tally.moves || tally.fetches));
  if (!has_reader) {
    const BacklogCause cause = cause_of_stop(group, tally);
    const BacklogKind kind = cause == BacklogCause::none ? BacklogKind::idle : BacklogKind::stopped;
    return with_verdict(figures, kind, cause);
  }
  if (tally.unread.partitions > 0) {
    figures.places = tally.unread.places;
    figures.partitions = tally.unread.partitions;
    return with_verdict(figures, BacklogKind::behind, BacklogCause::unread);
  }
  if (!tally.works_off) return with_verdict(figures, BacklogKind::behind, BacklogCause::stuck);
  // A group that is behind has to do twice as well, so that the verdict does not flap.
  const double gain = tally.gain / (backlog_ && backlog_->kind == BacklogKind::behind ? 2 : 1);
  const bool catches_up = gain > tally.inflow * kRateNoise &&
                          gain * kCatchUpSeconds >= static_cast<double>(figures.records);
  return with_verdict(figures, catches_up ? BacklogKind::catching_up : BacklogKind::behind);
}

void GroupJudge::judge(GroupView& group, WallMillis now) {
  follow_members(group, now);
  Tally tally = follow_partitions(group, now);
  std::optional<BacklogView> found = tally.is_ahead ? BacklogView{BacklogKind::ahead} : unrest(tally, now);
  if (!found) found = verdict(group, tally);
  if (found && found->cause == BacklogCause::rejoining && failure_ == BacklogCause::hung)
    found->cause = BacklogCause::overrunning;
  if (found && found->since_ms == 0)
    found->since_ms = backlog_ && backlog_->kind == found->kind ? backlog_->since_ms : now;
  backlog_ = std::move(found);

  tally.has_grown = true;  // it has, if records are lost
  tally.expires_soon = true;
  group.has_ended = group.members.empty() && cause_of_stop(group, tally) == BacklogCause::none;
  if (std::exchange(looked_ms_, now) == 0) return;
  group.read_rate = tally.read_rate;
  group.write_rate = tally.write_rate;
  const bool differ = std::abs(tally.read_rate - tally.write_rate) > tally.write_rate * kRateNoise;
  group.trend = !differ || !had_work_ ? "steady" : tally.read_rate > tally.write_rate ? "shrinking" : "growing";
}

void BacklogWatch::judge(service::GroupsView& view) {
  std::map<std::string, GroupJudge> before = std::exchange(groups_, {});
  for (GroupView& group : view.groups) {
    if (groups_.contains(group.group_id)) continue;  // two nodes may claim it for a moment
    groups_.insert(before.extract(group.group_id));
    groups_[group.group_id].judge(group, view.time_ms);
  }
}

std::optional<BacklogView> BacklogWatch::backlog_of(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? std::nullopt : found->second.backlog();
}

}  // namespace weir::broker::health
