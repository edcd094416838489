#include "broker/coordinators/group/offset_store.h"

#include <algorithm>

namespace weir::broker {

void OffsetStore::put(const Key& key, wire::OffsetCommitValue value) {
  groups_[key.first][key.second] = std::move(value);
  pending_.erase(key);
  obsolete_.erase(key);
}

void OffsetStore::put_pending(ProducerId producer, const Key& key, wire::OffsetCommitValue value) {
  std::vector<Pending>& pending = pending_[key];
  std::erase_if(pending, [&](const Pending& p) { return p.producer == producer; });
  pending.push_back({producer, std::move(value)});
  transactions_[producer].insert(key);
}

void OffsetStore::end_transaction(ProducerId producer, bool commit) {
  const auto transaction = transactions_.extract(producer);
  if (!transaction) return;
  for (const Key& key : transaction.mapped()) {
    const auto entry = pending_.find(key);
    if (entry == pending_.end()) continue;
    std::vector<Pending>& pending = entry->second;
    const auto own = std::ranges::find(pending, producer, &Pending::producer);
    if (own == pending.end()) continue;
    if (commit) groups_[key.first][key.second] = std::move(own->value), obsolete_.erase(key);
    pending.erase(commit ? pending.begin() : own, own + 1);
    if (pending.empty()) pending_.erase(entry);
  }
}

void OffsetStore::erase(const Key& key) {
  pending_.erase(key);
  obsolete_.erase(key);
  const auto group = groups_.find(key.first);
  if (group == groups_.end()) return;
  group->second.erase(key.second);
  if (group->second.empty()) groups_.erase(group);
}

void OffsetStore::drop(const std::function<bool(const std::string&, const wire::OffsetCommitValue&)>& deleted) {
  for (auto& [group, offsets] : groups_) {
    std::erase_if(offsets, [&, &group = group](const auto& entry) {
      return deleted(entry.first.topic, entry.second) && (obsolete_.insert({group, entry.first}), true);
    });
  }
  std::erase_if(groups_, [](const auto& entry) { return entry.second.empty(); });
  for (auto& [key, pending] : pending_) {
    const std::string& topic = key.second.topic;
    if (std::erase_if(pending, [&](const Pending& p) { return deleted(topic, p.value); }) > 0 && !find(key))
      obsolete_.insert(key);
  }
  std::erase_if(pending_, [](const auto& entry) { return entry.second.empty(); });
  for (auto& [key, earlier] : earlier_)
    if (earlier.value && deleted(key.second.topic, *earlier.value)) earlier.value.reset();
}

void OffsetStore::remember(const Key& key, Offset log_end, Offset high_watermark) {
  for (; !earlier_order_.empty() && earlier_order_.front()->second.until <= high_watermark; earlier_order_.pop_front())
    earlier_.erase(earlier_order_.front());
  const wire::OffsetCommitValue* value = find(key);
  earlier_order_.push_back(
      earlier_.emplace(key, Earlier{log_end, value ? std::optional(*value) : std::nullopt, is_pending(key)}));
}

const OffsetStore::Earlier* OffsetStore::committed_before(const Key& key, Offset high_watermark) const {
  for (auto it = earlier_.lower_bound(key); it != earlier_.end() && it->first == key; ++it)
    if (it->second.until > high_watermark) return &it->second;
  return nullptr;
}

const OffsetStore::Offsets* OffsetStore::of(const std::string& group) const {
  const auto it = groups_.find(group);
  return it == groups_.end() ? nullptr : &it->second;
}

const wire::OffsetCommitValue* OffsetStore::find(const Key& key) const {
  const Offsets* offsets = of(key.first);
  if (!offsets) return nullptr;
  const auto it = offsets->find(key.second);
  return it == offsets->end() ? nullptr : &it->second;
}

std::vector<TopicPartition> OffsetStore::pending(const std::string& group) const {
  std::vector<TopicPartition> partitions;
  for (auto it = pending_.lower_bound({group, {}}); it != pending_.end() && it->first.first == group; ++it)
    partitions.push_back(it->first.second);
  return partitions;
}

}  // namespace weir::broker
