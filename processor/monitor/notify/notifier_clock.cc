// What the notifier does when the time jumps.
#include <algorithm>

#include "base/cluster/time_marks.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/notify/notifier.h"

namespace weir::processor::alert {

Notifier::Decision Notifier::follow_clock(int64_t now, ClockDoubt doubt) {
  Decision out;
  doubt_ = doubt;
  if (latest_.went_back(now)) {
    pull_back_alerts(now, out);
    pull_back_groups(now, out);
    pull_back_silences(now, out);
    for (auto& [name, drop] : drops_) pull_back(drop.time_ms, now);
    clean_at_ms_ = std::min(clean_at_ms_, now);
  }
  if (doubt.holds_alerts()) renew_alerts(now, out);
  return out;
}

void Notifier::pull_back_alerts(int64_t now, Decision& out) {
  std::vector<AlertRecord> changed;
  for (const auto& [id, known] : alerts_) {
    if (!lies_ahead(known.updated_ms, now)) continue;
    Alert alert = known;
    alert.starts_ms = std::min(alert.starts_ms, now);
    alert.updated_ms = now;
    if (known.ends_ms != 0)
      alert.ends_ms = known.may_time_out() ? now + (known.ends_ms - known.updated_ms) : std::min(known.ends_ms, now);
    changed.push_back({"alert/" + id, to_json(alert)});
  }
  for (const auto& [id, times] : starts_)
    if (lies_ahead(std::ranges::max(times), now)) changed.push_back({"starts/" + id, std::nullopt});
  emit_all(std::move(changed), out);
}

void Notifier::pull_back_groups(int64_t now, Decision& out) {
  std::vector<AlertRecord> changed;
  for (const auto& [key, known] : groups_) {
    const Route* route = find_route(known, now);
    const int64_t wait_ms = route != nullptr ? std::max(route->group_wait_ms, route->group_interval_ms) : 0;
    if (!lies_ahead(known.flushed_ms, now) && !lies_ahead(known.next_ms, now + wait_ms) &&
        !lies_ahead(known.resend_ms, now + kResendMs) && !lies_ahead(known.retry_ms, now + 2 * kRetryMs))
      continue;
    Group group = known;
    for (int64_t* time_ms : {&group.next_ms, &group.flushed_ms, &group.forget_ms, &group.resend_ms, &group.retry_ms})
      *time_ms = std::min(*time_ms, now);
    changed.push_back({"group/" + key, to_json(group)});
  }
  for (const auto& [key, known] : told_) {
    Told told = known;
    bool pulled = false;
    for (int64_t* time_ms : {&told.delivered.time_ms, &told.sending.time_ms, &told.failed.time_ms, &told.failed_ms})
      pulled |= pull_back(*time_ms, now);
    if (pulled) changed.push_back({"channel/" + key, to_json(told)});
  }
  emit_all(std::move(changed), out);
}

/// People choose the times of a silence, so those stay. But one that somebody has ended must not come back.
void Notifier::pull_back_silences(int64_t now, Decision& out) {
  for (const Silence& silence : silences_.list()) {
    if (silence.may_time_out() || silence.ends_ms <= now) continue;
    if (const auto ended = silences_.expire(silence.id, now)) emit("silence/" + silence.id, to_json(*ended), out);
  }
}

/// An alert that only the doubtful time has ended lasts once more for as long as its last report said, but only for
/// minutes: if the clock was behind, that report may have been its end.
void Notifier::renew_alerts(int64_t now, Decision& out) {
  std::vector<AlertRecord> changed;
  for (const auto& [id, known] : alerts_) {
    const auto has_seen_end = [this, ends_ms = known.ends_ms](const std::string& key) {
      const auto group = groups_.find(key);
      return group != groups_.end() && group->second.flushed_ms >= ends_ms;
    };
    if (!known.may_time_out() || !doubt_.covers(known.ends_ms, now) || std::ranges::any_of(known.groups, has_seen_end))
      continue;
    Alert alert = known;
    alert.ends_ms = now + std::min(known.ends_ms - known.updated_ms, ClockDoubt::kHarmlessMs);
    alert.updated_ms = now;
    changed.push_back({"alert/" + id, to_json(alert)});
  }
  emit_all(std::move(changed), out);
}

void Notifier::emit_all(std::vector<AlertRecord> records, Decision& out) {
  for (AlertRecord& record : records) emit(std::move(record.key), std::move(record.value), out);
}

/// A jump of the time ends no silence.
std::vector<std::string> Notifier::silenced_by(const Labels& labels, int64_t now) const {
  return silences_.muting(labels, now, doubt_.jumped ? now - doubt_.ms : now);
}

}  // namespace weir::processor::alert
