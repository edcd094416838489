#include "broker/diagnosis/health/stall_watch.h"

namespace weir::broker::health {

void StallWatch::add(Replica r) {
  if (r.durable_end >= r.log_end) return;
  const bool holds = r.high_watermark == kNoOffset ||
                     (r.durable_end <= r.high_watermark && r.high_watermark < r.log_end);
  if (holds) next_holders_[{r.tp, r.node}] = {r.durable_end, r.in_sync};
  if (!r.in_sync) next_copies_[{std::move(r.tp), r.node}] = {r.durable_end};
}

void StallWatch::look(const Throttled& throttled) {
  look_at_holders();
  look_at_copies(throttled);
}

void StallWatch::look_at_holders() {
  const Positions before = std::exchange(holders_, std::exchange(next_holders_, {}));
  holding_.clear();
  for (auto& [key, at] : holders_) {
    const auto was = before.find(key);
    if (was != before.end() && was->second.durable_end == at.durable_end) at.idle_looks = was->second.idle_looks + 1;
    if (at.in_sync && at.idle_looks >= kAcknowledgementSeconds) holding_.insert(key.second);
  }
}

void StallWatch::look_at_copies(const Throttled& throttled) {
  auto idle = std::exchange(copiers_, {});
  for (const auto& [key, was] : std::exchange(copies_, std::exchange(next_copies_, {}))) {
    const auto at = copies_.find(key);
    if (at == copies_.end() || at->second.durable_end != was.durable_end) idle.erase(key.second);
  }
  for (const auto& [key, at] : copies_) {
    const auto [copier, is_new] = copiers_.try_emplace(key.second);
    if (!is_new) continue;
    copier->second.throttled_seconds = throttled(key.second);
    // The time under a stricter throttle must not count against the next one.
    const auto was = idle.find(key.second);
    if (was != idle.end() && was->second.throttled_seconds <= copier->second.throttled_seconds)
      copier->second.idle_looks = was->second.idle_looks + 1;
  }
}

void StallWatch::add_findings(std::vector<service::Finding>& out) const {
  for (const BrokerId node : holding_) out.push_back({"partitions_stalled", stall_subject(leader_, node)});
  for (const auto& [node, copier] : copiers_)
    if (copier.idle_looks >= kCopySeconds + copier.throttled_seconds)
      out.push_back({"replicas_stalled", stall_subject(leader_, node)});
}

std::string stall_subject(BrokerId leader, BrokerId node) {
  return std::to_string(leader) + "-" + std::to_string(node);
}

}  // namespace weir::broker::health
