#include "replication/metadata/image.h"

#include <algorithm>

#include "base/cluster/copy_mark.h"
#include "base/cluster/era.h"

namespace weir::replication {

namespace {

std::string check_partition(const MetadataImage& image, const PartitionImage& p) {
  auto holds = [](const std::vector<BrokerId>& ids, BrokerId id) {
    return std::find(ids.begin(), ids.end(), id) != ids.end();
  };
  for (size_t i = 0; i < p.replicas.size(); ++i)
    if (std::find(p.replicas.begin(), p.replicas.begin() + static_cast<ptrdiff_t>(i), p.replicas[i]) !=
        p.replicas.begin() + static_cast<ptrdiff_t>(i))
      return "a replica is named twice";
  for (size_t i = 0; i < p.isr.size(); ++i) {
    if (!holds(p.replicas, p.isr[i])) return "an ISR member is not a replica";
    if (std::count(p.isr.begin(), p.isr.end(), p.isr[i]) > 1) return "an ISR member is named twice";
  }
  for (BrokerId id : p.elr)
    if (!holds(p.replicas, id) || holds(p.isr, id)) return "an ELR member is not a replica, or is in the ISR";
  if (p.isr.empty() && p.last_known_elr.empty()) return "an ISR lost its last member without a trace";
  if (p.leader == kNoBroker) return {};
  if (!holds(p.isr, p.leader)) return "a leader is not in its ISR";
  if (p.in_doubt(p.leader)) return "a replica in doubt leads";
  return image.alive(p.leader) ? "" : "a fenced or unknown broker leads";
}

/// Adds the keys whose value is new in `to`, or another one than in `from`.
template <class Map, class Key>
void add_changed(const Map& from, const Map& to, std::vector<Key>& out) {
  for (const auto& [key, value] : to) {
    auto before = from.find(key);
    if (before == from.end() || (before->second != value && *before->second != *value)) out.push_back(key);
  }
}
template <class Map, class Key>
void add_gone(const Map& from, const Map& to, std::vector<Key>& out) {
  for (const auto& [key, value] : from)
    if (!to.contains(key)) out.push_back(key);
}

}  // namespace

MetadataDelta difference(const MetadataImage& from, const MetadataImage& to) {
  MetadataDelta out;
  add_changed(from.topics, to.topics, out.changed_topics);
  for (const auto& [name, topic] : from.topics)
    if (!to.topic(topic->id)) out.deleted_topics.emplace_back(name, topic->id);
  add_changed(from.brokers, to.brokers, out.changed_brokers);
  add_gone(from.brokers, to.brokers, out.changed_brokers);
  add_changed(from.configs, to.configs, out.changed_configs);
  add_gone(from.configs, to.configs, out.changed_configs);
  add_changed(from.tiers, to.tiers, out.changed_tiers);
  add_gone(from.tiers, to.tiers, out.changed_tiers);
  out.controller_changed = from.controller != to.controller;
  return out;
}

bool may_continue(const MetadataImage& earlier, const MetadataImage& later) {
  const auto topic_known = [&](const auto& t) {
    const TopicImage* same = later.topic(t.second->id);
    if (!same) return later.was_deleted(t.second->id);
    if (is_inbound_copy(earlier.copy_mark(t.first)) || same->partitions.empty() || t.second->partitions.empty())
      return true;
    // A copy in another cluster has the id of its source, but a mark or a later era.
    return !is_inbound_copy(later.copy_mark(t.first)) &&
           era_of(same->partitions[0].leader_epoch) <= era_of(t.second->partitions[0].leader_epoch);
  };
  const auto broker_known = [&](const auto& b) {
    const BrokerImage* same = later.broker(b.first);
    return same && same->epoch == b.second->epoch && same->incarnation_id == b.second->incarnation_id;
  };
  return earlier.topics.empty() || std::ranges::any_of(earlier.topics, topic_known) ||
         std::ranges::any_of(earlier.brokers, broker_known);
}

std::string MetadataImage::copy_mark(const std::string& topic) const {
  const ConfigMap& set = config(ConfigType::topic, topic);
  const auto mark = set.find(kCopySetting);
  return mark == set.end() ? std::string() : mark->second;
}

bool MetadataImage::was_deleted(const Uuid& topic_id) const {
  return std::find(deleted_ids->rbegin(), deleted_ids->rend(), topic_id) != deleted_ids->rend();
}

std::vector<TierPtr> MetadataImage::tiers_of(const Uuid& topic_id) const {
  std::vector<TierPtr> found;
  for (auto it = tiers.lower_bound({topic_id, 0}); it != tiers.end() && it->first.first == topic_id; ++it)
    found.push_back(it->second);
  return found;
}

std::vector<BrokerId> MetadataImage::brokers_without_store() const {
  std::vector<BrokerId> found;
  for (const auto& [id, broker] : brokers)
    if (!broker->fenced && std::ranges::count(store.readers, id) == 0) found.push_back(id);
  return found;
}

std::string MetadataImage::check_invariants() const {
  for (const auto& [key, tier] : tiers) {
    if (!topic(key.first) || !topic(key.first)->partition(key.second)) return "a tier has no partition";
    if (tier->start > tier->end || tier->start_position > tier->end_position) return "a tier ends before its start";
    if (deleted_tiers.contains(tier->id)) return "a tier is in use and deleted";
  }
  if (topics.size() != topics_by_id.size()) return "topics by name and by id differ in number";
  for (const auto& [name, t] : topics) {
    if (t->name != name || topic(t->id) != t.get()) return "topic " + name + " is not found by its id";
    const auto settled = std::ranges::count_if(t->partitions, &PartitionImage::settled);
    if (settled + (unsettled.contains(name) ? unsettled.at(name) : 0) != std::ssize(t->partitions))
      return "topic " + name + " has another number of unsettled partitions";
    for (size_t i = 0; i < t->partitions.size(); ++i)
      if (std::string broken = check_partition(*this, t->partitions[i]); !broken.empty())
        return name + "-" + std::to_string(i) + ": " + broken;
  }
  for (const auto& [id, b] : brokers)
    if (b->id != id) return "broker " + std::to_string(id) + " goes by another id";
  return {};
}

const TopicImage* MetadataImage::topic(const std::string& name) const {
  auto it = topics.find(name);
  return it == topics.end() ? nullptr : it->second.get();
}

const TopicImage* MetadataImage::topic(const Uuid& id) const {
  auto it = topics_by_id.find(id);
  return it == topics_by_id.end() ? nullptr : it->second.get();
}

const PartitionImage* MetadataImage::partition(const TopicPartition& tp) const {
  const TopicImage* t = topic(tp.topic);
  return t ? t->partition(tp.partition) : nullptr;
}

const BrokerImage* MetadataImage::broker(BrokerId id) const {
  auto it = brokers.find(id);
  return it == brokers.end() ? nullptr : it->second.get();
}

int16_t MetadataImage::level_of(const std::string& feature) const {
  const auto found = features.find(feature);
  return found == features.end() ? int16_t{0} : found->second;
}

bool MetadataImage::alive(BrokerId id) const {
  const BrokerImage* b = broker(id);
  return b && !b->fenced;
}

const ConfigMap& MetadataImage::config(ConfigType type, const std::string& name) const {
  static const ConfigMap kEmpty;
  auto it = configs.find({type, name});
  return it == configs.end() ? kEmpty : *it->second;
}

}  // namespace weir::replication
