#include "replication/partition/isr.h"

#include <algorithm>

#include "base/util/check.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr Duration kRetryMin = 50ms;
constexpr Duration kRetryMax = 1s;
constexpr Duration kRefusedPause = 200ms;
constexpr Duration kStalePause = 1s;

bool contains(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

size_t factor_of(const PartitionImage& image) { return image.replicas.size() - image.adding_replicas.size(); }

}  // namespace

IsrState::IsrState(IsrOptions options, const Start& start, MonoTime now)
    : options_(options),
      leader_epoch_(start.image.leader_epoch),
      partition_epoch_(start.image.partition_epoch),
      replicas_(start.image.replicas),
      replication_factor_(factor_of(start.image)),
      isr_(start.image.isr),
      elr_(start.image.elr),
      epoch_start_(start.log_end),
      log_end_(start.log_end),
      durable_(start.durable),
      high_watermark_(std::min(start.high_watermark, start.log_end)) {
  CHECK(start.durable <= start.log_end, "durable offset above the log end", start.durable, start.log_end);
  for (BrokerId id : replicas_) {
    if (id == options_.self) continue;
    Follower f;
    f.id = id;
    if (contains(isr_, id)) f.caught_up_at = now;  // has lag_max to prove itself
    f.caught_up_end = log_end_;
    followers_.push_back(f);
  }
}

IsrState::Follower* IsrState::find(BrokerId id) {
  for (Follower& f : followers_)
    if (f.id == id) return &f;
  return nullptr;
}

bool IsrState::in_isr(BrokerId id) const { return contains(isr_, id); }
bool IsrState::in_elr(BrokerId id) const { return contains(elr_, id); }
bool IsrState::in_maximal_isr(BrokerId id) const { return in_isr(id) || (proposed_ && contains(*proposed_, id)); }

/// Unlike in Kafka, a partition with fewer replicas than the minimum keeps taking writes while it gets new ones.
size_t IsrState::isr_wanted() const {
  return std::min(static_cast<size_t>(std::max(options_.min_insync_replicas, 1)), replication_factor_);
}

bool IsrState::under_min_isr() const { return isr_.size() < isr_wanted() || !elr_.empty(); }

Offset IsrState::replicated_offset() const {
  Offset least = high_watermark_;
  for (const Follower& f : followers_) least = std::min(least, f.durable_end);
  return std::max<Offset>(least, 0);
}

bool IsrState::continues(BrokerId follower, Offset from) const {
  const Follower* f = find(follower);
  return f != nullptr && f->durable_end != kNoOffset && f->durable_end <= from;
}

bool IsrState::lags(const Follower& f, MonoTime now) const {
  return f.durable_end < log_end_ && now > options_.leeway->deadline(f.caught_up_at, options_.lag_max);
}

bool IsrState::outruns_followers(MonoTime now) const {
  if (under_min_isr()) return false;  // nothing is committed, however fast the followers are
  const auto has_stopped = [&](const Follower& f) {
    return is_behind(f) && (f.silent || now - std::max(f.fetched_at, f.caught_up_at) > options_.lag_max / 2);
  };
  return now < outruns_until_ && std::ranges::none_of(followers_, has_stopped);
}

/// Only a leader that has not been held back for a while shows how fast it can write.
void IsrState::compare_pace(MonoTime now) {
  const Duration a_while = std::min<Duration>(500ms, options_.lag_max / 4);
  const bool is_held_back = now < outruns_until_;
  if (!is_held_back && now - outruns_until_ < a_while) return;
  bool outruns = false;
  for (const Follower& f : followers_) {
    if (now - f.caught_up_at < a_while || !is_behind(f)) continue;
    const double seconds = std::chrono::duration<double>(now - f.caught_up_at).count();
    const auto pace_to = [&](Offset end) { return static_cast<double>(end - f.caught_up_end) / seconds; };
    if (!is_held_back) free_pace_ = pace_to(std::max(durable_, f.durable_end));
    if (4 * pace_to(f.durable_end) <= free_pace_) return;
    outruns = true;
  }
  if (outruns) outruns_until_ = now + options_.lag_max;
}

bool IsrState::joins(const Follower& f) const {
  if (in_isr(f.id) || !f.may_join || f.silent || f.durable_end < high_watermark_ || f.durable_end < epoch_start_)
    return false;
  // As a leader it would bring back records whose deletion was confirmed without it.
  if (f.has_deleted) return false;
  // KIP-903: what was fetched by an earlier incarnation of the broker says nothing about this one.
  return f.broker_epoch == -1 || f.registered_epoch == -1 || f.broker_epoch == f.registered_epoch;
}

bool IsrState::waited_for(const Follower& f, MonoTime now) const {
  return f.may_join && f.durable_end >= 0 && (f.broker_epoch == -1 || f.broker_epoch == f.registered_epoch) &&
         f.reached_mark_at > f.put_out_at && now - f.fetched_at <= options_.join_wait_max &&
         now - f.caught_up_at <= options_.lag_max;
}

bool IsrState::waits_for(BrokerId id, MonoTime now) const {
  const Follower* f = find(id);
  return f != nullptr && (in_maximal_isr(id) || waited_for(*f, now));
}

void IsrState::step(const OwnProgress& e, MonoTime now, IsrEffects& out) {
  CHECK(e.durable <= e.log_end, "durable offset above the log end", e.durable, e.log_end);
  const bool grew = e.log_end > log_end_;
  if (grew) {
    // A follower that was at the end before this append was caught up until now, however long ago it fetched: an idle
    // partition needs no fetches.
    for (Follower& f : followers_) {
      if (f.durable_end < log_end_) continue;
      f.caught_up_at = std::max(f.caught_up_at, now);
      f.caught_up_end = log_end_;
    }
  }
  log_end_ = e.log_end;
  durable_ = e.durable;
  compare_pace(now);
  advance(now, out);
  if (grew && std::any_of(followers_.begin(), followers_.end(), [](const Follower& f) { return f.silent; }))
    propose(now, out);
}

void IsrState::step(const FollowerFetched& e, MonoTime now, IsrEffects& out) {
  Follower* f = find(e.follower);
  CHECK(f != nullptr, "a fetch of who is no replica", e.follower);
  CHECK(e.from <= log_end_, "a follower is ahead of the leader", e.follower, e.from, log_end_);
  const Mark fetch{.at = now, .leader_end = log_end_, .own_end = e.from};
  if (e.from >= log_end_) f->mark = fetch;
  const bool reached_mark = f->mark && e.from >= f->mark->leader_end;
  if (reached_mark) f->reached_mark_at = f->mark->at;
  if (reached_mark && f->mark->at >= f->caught_up_at) {
    f->caught_up_at = f->mark->at;
    f->caught_up_end = f->mark->own_end;
  }
  // Under load, a member may need several fetches for what the leader had at one. Others must get it in one, because
  // the high watermark waits for them once they have caught up.
  if (reached_mark || !f->mark || !in_isr(f->id)) f->mark = fetch;
  f->broker_epoch = e.broker_epoch;
  f->has_deleted = e.has_deleted;
  f->durable_end = e.from;
  f->fetched_at = now;
  compare_pace(now);
  propose(now, out);
  advance(now, out);
}

void IsrState::step(const BrokerSeen& e, MonoTime now, IsrEffects& out) {
  Follower* f = find(e.id);
  if (f == nullptr) return;
  f->registered_epoch = e.epoch;
  f->may_join = e.may_join;
  propose(now, out);
  advance(now, out);
}

void IsrState::step(const FollowerSilent& e, MonoTime now, IsrEffects& out) {
  Follower* f = find(e.id);
  if (f == nullptr || f->silent == e.silent) return;
  f->silent = e.silent;
  propose(now, out);
}

void IsrState::step(const Tick&, MonoTime now, IsrEffects& out) {
  if (proposed_ && now >= retry_at_) {
    retry_at_ = MonoTime::max();
    out.propose = with_epochs(*proposed_);
  }
  propose(now, out);
  advance(now, out);
}

void IsrState::step(const Answered& e, MonoTime now, IsrEffects& out) {
  if (!proposed_) return;  // newer metadata settled it
  switch (e.error) {
    case ErrorCode::none:
      if (e.image.leader_epoch == leader_epoch_ && e.image.partition_epoch >= partition_epoch_) {
        retry_in_ = Duration{0};
        proposed_.reset();
        retry_at_ = MonoTime::max();
        adopt(e.image, now, out);
        return;
      }
      retry_at_ = now + kStalePause;  // another leader epoch: newer metadata will settle it
      return;
    case ErrorCode::operation_not_attempted:
    case ErrorCode::ineligible_replica:  // certainly not applied
      proposed_.reset();
      retry_at_ = MonoTime::max();
      propose_from_ = now + kRefusedPause;
      advance(now, out);
      return;
    case ErrorCode::fenced_leader_epoch:
    case ErrorCode::invalid_update_version:
    case ErrorCode::new_leader_elected:
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::unknown_topic_id:
    case ErrorCode::invalid_request:
      retry_at_ = now + kStalePause;  // our metadata is old; an earlier attempt may have been applied
      return;
    default:  // unknown whether it was applied
      retry_in_ = std::clamp(retry_in_ * 2, kRetryMin, kRetryMax);
      retry_at_ = now + retry_in_;
  }
}

void IsrState::step(const ImageSeen& e, MonoTime now, IsrEffects& out) {
  if (e.image.leader_epoch != leader_epoch_ || e.image.partition_epoch < partition_epoch_) return;
  const bool newer = e.image.partition_epoch > partition_epoch_;
  if (newer) {
    proposed_.reset();  // it was applied, or never will be: its partition epoch has passed
    retry_at_ = MonoTime::max();
  }
  elr_ = e.image.elr;
  adopt(e.image, now, out);
}

void IsrState::adopt(const PartitionImage& image, MonoTime now, IsrEffects& out) {
  partition_epoch_ = image.partition_epoch;
  if (!image.replicas.empty()) {  // AlterPartition's response has none
    replication_factor_ = factor_of(image);
    replicas_ = image.replicas;
    std::erase_if(followers_, [&](const Follower& f) { return !contains(replicas_, f.id); });
    for (BrokerId id : replicas_) {
      if (id == options_.self || find(id)) continue;
      followers_.push_back({.id = id});
    }
  }
  if (isr_ != image.isr) {
    for (Follower& f : followers_)  // added by the controller: has lag_max to prove itself
      if (!contains(isr_, f.id) && image.in_sync(f.id)) f.caught_up_at = std::max(f.caught_up_at, now);
    for (Follower& f : followers_)  // removed: not waited for until it has caught up again
      if (contains(isr_, f.id) && !image.in_sync(f.id)) f.put_out_at = now;
    isr_ = image.isr;
    out.isr_changed = true;
  }
  advance(now, out);  // first, so that a removed member behind the new high watermark is not proposed again
  propose(now, out);
}

void IsrState::advance(MonoTime now, IsrEffects& out) {
  if (under_min_isr() && !faults().hw_from_leader_alone) return;
  Offset candidate = durable_;
  for (const Follower& f : followers_) {
    if (faults().hw_from_leader_alone) break;
    if (faults().lagging_isr_member_kept && lags(f, now)) continue;
    if (waits_for(f.id, now)) candidate = std::min(candidate, f.durable_end);
  }
  if (candidate <= high_watermark_) return;
  high_watermark_ = candidate;
  out.high_watermark_moved = true;
}

void IsrState::propose(MonoTime now, IsrEffects& out) {
  if (proposed_ || now < propose_from_) return;
  std::vector<BrokerId> wanted;
  for (BrokerId id : isr_) {
    const Follower* f = find(id);
    if (f != nullptr && lags(*f, now) && !faults().lagging_isr_member_kept) continue;
    wanted.push_back(id);
  }
  for (const Follower& f : followers_)
    if (joins(f) && !lags(f, now)) wanted.push_back(f.id);
  for (const Follower& f : followers_) {
    const bool holds_up = f.silent && f.durable_end < log_end_ && high_watermark_ < log_end_;
    if (holds_up && wanted.size() > isr_wanted()) std::erase(wanted, f.id);
  }
  if (wanted == isr_ || wanted.empty()) return;
  proposed_ = wanted;
  retry_at_ = MonoTime::max();
  out.propose = with_epochs(wanted);
}

std::vector<IsrMember> IsrState::with_epochs(const std::vector<BrokerId>& isr) const {
  std::vector<IsrMember> members;
  for (BrokerId id : isr) {
    if (id == options_.self) {
      members.push_back({id, self_epoch_});
      continue;
    }
    const Follower* f = find(id);
    members.push_back({id, f == nullptr ? -1 : f->broker_epoch != -1 ? f->broker_epoch : f->registered_epoch});
  }
  return members;
}

std::optional<MonoTime> IsrState::wake_at(MonoTime now) const {
  MonoTime at = retry_at_;
  if (!proposed_ && propose_from_ > now) at = std::min(at, propose_from_);
  if (high_watermark_ < durable_) {
    for (const Follower& f : followers_)
      if (!in_maximal_isr(f.id) && waited_for(f, now))
        at = std::min(at, f.fetched_at + options_.join_wait_max + Duration{1});
  }
  if (at == MonoTime::max()) return std::nullopt;
  return at;
}

std::string IsrState::check_invariants() const {
  if (high_watermark_ > log_end_) return "high watermark above the log end";
  if (durable_ > log_end_) return "durable offset above the log end";
  for (const Follower& f : followers_)
    if (f.durable_end > log_end_) return "a follower above the log end";
  for (BrokerId id : isr_)
    if (!contains(replicas_, id)) return "an ISR member that is no replica";
  return {};
}

}  // namespace weir::replication
