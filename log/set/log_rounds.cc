// The part of a tick that concerns single logs. Those that have changed or wait for something get every tick. Quiet
// ones take turns, and the work is spread over turns of the event loop.
#include <algorithm>

#include "base/cluster/node_clock.h"
#include "log/set/log_set_impl.h"
#include "log/upkeep/blocked_retention.h"
#include "log/upkeep/early_expiry.h"

namespace weir::log {
namespace {

constexpr size_t kQuietLogsATick = 256;  // at least; so many also have their files checked, and may keep them open
constexpr size_t kTicksForAllLogs = 30;
constexpr Duration kSlicePause = 2ms;
constexpr Duration kFilesOpenFor = 10s;
constexpr Duration kEarlyExpiryShownFor = 900s;  // three rounds of retention, by default

}  // namespace

void LogSetImpl::begin_round(bool retention) {
  ++round_.tick;
  round_.retention += retention ? 1 : 0;
  const size_t all = by_number_.size();
  const size_t share = retention ? all : std::max(kQuietLogsATick, all / kTicksForAllLogs);
  ticking_.left = std::min(all, std::max(ticking_.left, share));
  checking_.left = memory_only() ? 0 : std::min(all, kQuietLogsATick);
  if (ticks_due_.empty()) {
    ticks_due_.assign(ticks_wanted_.begin(), ticks_wanted_.end());
    ticks_wanted_.clear();
    for (const PartitionLogImpl* log : changes_.since(std::exchange(changes_ticked_, changes_.changes())))
      ticks_due_.push_back(log->identity().number);
  }
  continue_round();
}

PartitionLogImpl& LogSetImpl::next_in(Rotation& rotation) {
  auto next = by_number_.upper_bound(rotation.last);
  if (next == by_number_.end()) next = by_number_.begin();
  rotation = {next->first, rotation.left - 1};
  return *next->second;
}

void LogSetImpl::continue_round() {
  const MonoTime now = runtime_.now();
  const auto slice = [this](auto is_left, auto step) {
    for (size_t n = 0; !offline() && !closing_ && !by_number_.empty() && is_left(); ++n) {
      if (n == options_.logs_at_once) return runtime_.arm_in(round_timer_, kSlicePause);
      step();
    }
  };
  slice([&] { return checking_.left > 0; }, [&] { next_in(checking_).store().check_files(); });
  slice([&] { return ticking_.left > 0; }, [&] { tick_log(next_in(ticking_)); });
  slice([&] { return !ticks_due_.empty(); },
        [&] {
          if (const auto log = by_number_.find(ticks_due_.back()); log != by_number_.end()) tick_log(*log->second);
          ticks_due_.pop_back();
        });
  const WallMillis sure_now = runtime_.sure_now();
  slice([&] { return producers_.is_due(sure_now); }, [&] { producers_.forget_some(sure_now); });
  slice([&] { return open_.size() > kQuietLogsATick && now - open_.oldest_use() > kFilesOpenFor; },
        [&] { open_.close_oldest(SegmentStore::Closing::synced, now); });
}

bool LogSetImpl::clock_is_settled() const {
  const NodeClock& clock = runtime_.clock();
  return (runtime_.now() - opened_at_) / 1ms >= NodeClock::kDoubtMs && !clock.has_just_jumped() &&
         clock.doubt_ms() == 0 && clock.unfollowed_step_ms() == 0;
}

bool LogSetImpl::count_early_expiry(const TopicPartition& tp, const std::optional<ExpiredOnArrival>& expired,
                                    Offset start) {
  if (!expired || start <= expired->first_offset) return false;
  EarlyExpiry& early = early_expiries_[tp];
  early.records += std::min(start, expired->end_offset) - expired->first_offset;
  early.timestamp = expired->timestamp;
  early.last_deletion = runtime_.now();
  return true;
}

void LogSetImpl::note_expiry(const TopicPartition& tp, Offset start) {
  if (const auto log = logs_.find(tp); log != logs_.end())
    count_early_expiry(tp, find_expired_on_arrival(*log->second), start);
}

void LogSetImpl::tick_log(PartitionLogImpl& log) {
  if (log.has_ticked(round_)) return;
  const WallMillis now = runtime_.wall_now();
  log.limit_times(now, clock_is_settled());
  const std::optional<ExpiredOnArrival> expired = find_expired_on_arrival(log);
  log.tick(now, round_);
  if (!count_early_expiry(log.topic_partition(), expired, log.contents().start)) {
    const auto early = early_expiries_.find(log.topic_partition());
    if (early != early_expiries_.end() && runtime_.now() - early->second.last_deletion > kEarlyExpiryShownFor)
      early_expiries_.erase(early);
  }
  producers_.look_at(log);
  if (const auto blocked = find_blocked_retention(log, runtime_))
    blocked_retentions_[log.topic_partition()] = *blocked;
  else
    blocked_retentions_.erase(log.topic_partition());
  store_damage(log);
  if (memory_only()) return;
  forget_loss(log);
  const bool waits = log.config().cleanup_compact && !log.damaged() &&
                     log.store().first_needed_segment() < log.contents().active().base;
  compaction_waits_ = compaction_waits_ || waits;
  if (compactor_.consider(log) || waits || log.awaits_tick()) ticks_wanted_.insert(log.identity().number);
}

void LogSetImpl::note_file_used(uint64_t log_number) {
  const auto log = by_number_.find(log_number);
  if (log == by_number_.end()) return;
  open_.used(*log->second, runtime_.now());
  if (started_) ticks_wanted_.insert(log_number);  // which closes sealed segments
  // A start syncs files by their names anyway.
  const auto which = started_ ? SegmentStore::Closing::synced : SegmentStore::Closing::all;
  constexpr size_t kTries = 2;
  const size_t most = std::max(options_.open_logs_max, kTries);
  for (size_t n = 0; n < kTries && open_.size() > most; ++n) open_.close_oldest(which, runtime_.now());
  if (open_.size() > most && started_ && !direct_segments()) checkpoint_soon();
}

}  // namespace weir::log
