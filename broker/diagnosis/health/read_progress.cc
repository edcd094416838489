#include "broker/diagnosis/health/read_progress.h"

#include <algorithm>
#include <utility>

namespace weir::broker::health {
namespace {

constexpr int64_t kMarkEveryMs = 1000, kAheadMs = 6000, kPauseRememberedMs = 600'000;
/// For a reader that fetches. By default, Kafka Streams commits every 30 s, and a sink of Kafka Connect every 60 s.
constexpr int64_t kCommitDueMsMin = 40'000, kFirstCommitDueMs = 75'000, kCommitDueMsMax = 3'600'000;
constexpr int64_t kPlainPauseMsMax = 300'000;

double records_per_second(int64_t records, int64_t ms) {
  return records > 0 && ms > 0 ? static_cast<double>(records) * 1000 / static_cast<double>(ms) : 0;
}

Offset position_in(const service::GroupOffsetView& o, Offset before) {
  // The lag in time is 0 if only markers and aborted records are left.
  if (o.lag) return o.lag_ms == 0 ? *o.log_end : *o.log_end - *o.lag;
  if (!o.member_id.empty() && !o.fetches_known && !o.fetched) return *o.log_end;
  return std::min(std::max(o.fetched.value_or(before), o.log_start.value_or(0)), *o.log_end);
}

}  // namespace

ReadProgress::ReadProgress(const service::GroupOffsetView& o, WallMillis now)
    : now_(now), position_(position_in(o, *o.log_end)), end_(*o.log_end), end_at_commit_(end_), stands_since_(now) {
  restart();
}

void ReadProgress::restart() {
  waiting_.clear();
  stands_since_ = now_;
  base_ = next_ = last_ = {now_, position_, end_};
}

bool ReadProgress::look(const service::GroupView& group, const service::GroupOffsetView& o, bool is_ill,
                        WallMillis now) {
  if (left() == 0) stands_since_ = now;
  now_ = now;
  end_ = *o.log_end;
  assigned_ = !o.member_id.empty();
  fetches_known_ = o.fetches_known;
  const Offset to = position_in(o, position_);
  circling_.look(position_, to, now);
  const bool was_reset_by_command = to < position_ && group.members.empty() && group.departure;
  if (to == end_ || was_reset_by_command) circling_ = {};
  move_to(to, o.log_start.value_or(0), is_ill);
  fetches_ahead_ = o.committed && o.fetched > position_;

  if (o.committed <= end_ || (ahead_ && ahead_->position <= end_)) ahead_.reset();
  if (o.committed > end_ && !ahead_) ahead_ = {now, *o.committed, end_};

  const std::optional<Offset> before = std::exchange(committed_, o.committed);
  if (before != o.committed) end_at_commit_ = end_;
  // Its readers have begun anew at a rebalance, so the time until their next commit counts as a gap.
  const WallMillis since_ms = std::max(std::exchange(committed_ms_, o.committed_ms), group.rebalance_ms.value_or(0));
  if (since_ms > 0 && o.committed_ms > since_ms) {
    commit_gap_ms_ = o.committed_ms - since_ms;
    // Until it moves again, the time that it took to make its first commit stands for its pause.
    if (!before) {
      pause_ms_ = std::min(commit_gap_ms_, kPlainPauseMsMax);
      paused_at_ = 0;
    }
  }
  return o.committed > before;
}

void ReadProgress::move_to(Offset to, Offset log_start, bool is_ill) {
  const Offset from = std::exchange(position_, to);
  // Retention moves a group, too.
  const bool has_moved = to > std::max(from, log_start) && !circling_.is_circle();
  if (has_moved) {
    const bool was_away = !assigned_ && stood_ms() > 2 * limit_ms();
    if (stood_ms() >= longest_stand_ms_ || now_ - paused_at_ > kPauseRememberedMs) {
      // A long stand that was reported is an outage, unless the one before it was as long.
      pause_ms_ = is_ill && stood_ms() > kPlainPauseMsMax ? std::min(stood_ms(), longest_stand_ms_) : stood_ms();
      longest_stand_ms_ = stood_ms();
      paused_at_ = now_;
    }
    moved_ms_ = stands_since_ = now_;
    if (was_away) restart();
  }
  if (circling_.is_circle()) {
    stands_since_ = circling_.since();
    moved_ms_ = 0;
  } else if (to < from) {
    restart();
  }
  if (left() == 0) stands_since_ = now_;
  if (has_moved || left() == 0) {
    last_ = {now_, to, end_};
    if (now_ - next_.at >= kOverdueMs) base_ = std::exchange(next_, last_);
  }
  while (!waiting_.empty() && waiting_.front().end <= to) waiting_.pop_front();
  // The longer the wait, the fewer marks it gets.
  if (left() > 0 && (waiting_.empty() || (end_ > waiting_.back().end &&
                                          now_ - waiting_.back().at >= std::max(kMarkEveryMs, waited_ms() / 32))))
    waiting_.push_back({now_, to, end_});
  while (waiting_.size() > 1 && now_ - waiting_[1].at >= std::max(kFirstCommitDueMs, limit_ms())) waiting_.pop_front();
}

int64_t ReadProgress::waited_ms() const {
  return std::max(stood_ms(), waiting_.empty() ? 0 : now_ - waiting_.front().at);
}

int64_t ReadProgress::limit_ms() const {
  const int64_t usual_ms = pause_ms_.value_or(0) * 3 / 2;
  if (!fetches_ahead_ && (fetches_known_ || !assigned_))
    return std::max(kOverdueMs, assigned_ ? std::min(usual_ms, kPlainPauseMsMax) : usual_ms);
  // A pause may be much shorter than the interval of its commits, but a gap between two of them is not.
  const int64_t due_ms = std::clamp(commit_gap_ms_ * 5 / 4, pause_ms_ ? kCommitDueMsMin : kFirstCommitDueMs,
                                    assigned_ ? kFirstCommitDueMs : kCheckpointDueMs);
  return std::clamp(usual_ms, due_ms, kCommitDueMsMax);
}

bool ReadProgress::is_ahead() const { return ahead_ && now_ - ahead_->at >= kAheadMs; }

double ReadProgress::read_rate() const {
  return moves() ? records_per_second(last_.position - base_.position, last_.at - base_.at) : 0;
}

double ReadProgress::write_rate() const { return records_per_second(end_ - base_.end, now_ - base_.at); }

}  // namespace weir::broker::health
