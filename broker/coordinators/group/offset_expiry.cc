#include "broker/coordinators/group/offset_expiry.h"

#include <algorithm>

namespace weir::broker {

std::vector<TopicPartition> expired_offsets(const ClassicGroup& group, const OffsetStore::Offsets& offsets,
                                            WallMillis now, int64_t retention_ms) {
  const bool empty = group.state() == ClassicGroup::State::empty;
  if (!empty && group.state() != ClassicGroup::State::stable) return {};  // subscriptions are changing
  const std::optional<std::set<std::string>> subscriptions = group.subscriptions();
  if (!subscriptions) return {};
  const bool had_members = group.generation() > 0;
  return expired_offsets(*subscriptions, empty && had_members ? group.state_since() : 0, offsets, now, retention_ms);
}

std::vector<TopicPartition> expired_offsets(const std::set<std::string>& subscriptions, WallMillis not_before,
                                            const OffsetStore::Offsets& offsets, WallMillis now, int64_t retention_ms) {
  std::vector<TopicPartition> expired;
  for (const auto& [tp, value] : offsets) {
    if (subscriptions.contains(tp.topic)) continue;
    const WallMillis since = std::max(not_before, value.commit_timestamp);
    const WallMillis until = value.expire_timestamp >= 0 ? value.expire_timestamp : since + retention_ms;
    if (now >= until) expired.push_back(tp);
  }
  return expired;
}

}  // namespace weir::broker
