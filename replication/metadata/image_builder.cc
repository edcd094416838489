#include "replication/metadata/image_builder.h"

#include "base/cluster/copy_mark.h"
#include "base/util/check.h"
#include "replication/metadata/history.h"
#include "replication/metadata/security_records.h"

namespace weir::replication {
namespace {

/// The table to change: a copy, if an image that was taken may share it.
template <class Table>
Table& own_table(std::shared_ptr<const Table>& shown, std::shared_ptr<Table>& fresh) {
  if (!fresh) shown = fresh = std::make_shared<Table>(*shown);
  return *fresh;
}

}  // namespace

void ImageBuilder::replay(const wire::MetadataRecord& record) {
  changed_ = true;
  std::visit([this](const auto& r) { apply(r); }, record);
}

void ImageBuilder::become(const MetadataImage& loaded) {
  MetadataDelta delta = difference(image_, loaded);
  changed_topics_.insert(delta.changed_topics.begin(), delta.changed_topics.end());
  for (const auto& [name, id] : delta.deleted_topics) {
    if (!loaded.topic(name)) changed_topics_.erase(name);
    deleted_topics_[id] = name;
  }
  changed_brokers_.insert(delta.changed_brokers.begin(), delta.changed_brokers.end());
  changed_configs_.insert(delta.changed_configs.begin(), delta.changed_configs.end());
  changed_tiers_.insert(delta.changed_tiers.begin(), delta.changed_tiers.end());
  fresh_topics_.clear();
  fresh_deleted_ids_.reset();
  fresh_tables_ = {};
  image_.store = loaded.store;
  image_.tiers = loaded.tiers;
  image_.deleted_tiers = loaded.deleted_tiers;
  image_.deleted_ids = loaded.deleted_ids;
  image_.deleted = loaded.deleted;
  image_.topics = loaded.topics;
  image_.topics_by_id = loaded.topics_by_id;
  image_.unsettled = loaded.unsettled;
  image_.brokers = loaded.brokers;
  image_.configs = loaded.configs;
  image_.features = loaded.features;
  image_.acls = loaded.acls;
  acls_by_id_.clear();
  image_.users = loaded.users;
  image_.quotas = loaded.quotas;
  image_.next_producer_id = loaded.next_producer_id;
  image_.producer_id_floor = loaded.producer_id_floor;
  changed_ = true;
}

void ImageBuilder::set_controller(BrokerId controller, LeaderEpoch epoch) {
  image_.epoch = std::max(image_.epoch, epoch);
  if (image_.controller == controller) return;
  image_.controller = controller;
  controller_changed_ = changed_ = true;
}

ImagePtr ImageBuilder::take(Offset offset, MetadataDelta& delta) {
  CHECK(offset >= image_.offset, "images only grow", offset, image_.offset);
  image_.offset = offset;
  delta = {};
  delta.changed_topics.assign(changed_topics_.begin(), changed_topics_.end());
  for (auto& [id, name] : deleted_topics_) delta.deleted_topics.emplace_back(name, id);
  delta.changed_brokers.assign(changed_brokers_.begin(), changed_brokers_.end());
  delta.changed_configs.assign(changed_configs_.begin(), changed_configs_.end());
  delta.changed_tiers.assign(changed_tiers_.begin(), changed_tiers_.end());
  delta.controller_changed = controller_changed_;
  fresh_topics_.clear();
  fresh_deleted_ids_.reset();
  fresh_tables_ = {};
  changed_topics_.clear();
  deleted_topics_.clear();
  changed_brokers_.clear();
  changed_configs_.clear();
  changed_tiers_.clear();
  controller_changed_ = changed_ = false;
  return std::make_shared<const MetadataImage>(image_);
}

TopicImage* ImageBuilder::edit_topic(const Uuid& id) {
  if (auto it = fresh_topics_.find(id); it != fresh_topics_.end()) return it->second.get();
  auto it = image_.topics_by_id.find(id);
  if (it == image_.topics_by_id.end()) return nullptr;
  auto copy = std::make_shared<TopicImage>(*it->second);
  image_.topics_by_id[id] = copy;
  image_.topics[copy->name] = copy;
  fresh_topics_[id] = copy;
  changed_topics_.insert(copy->name);
  return copy.get();
}

void ImageBuilder::apply(const wire::TopicRecord& r) {
  auto topic = std::make_shared<TopicImage>();
  topic->name = r.name;
  topic->id = r.topic_id;
  topic->restored_from = r.restored_from;
  image_.topics[r.name] = topic;
  image_.unsettled.erase(r.name);
  image_.topics_by_id[r.topic_id] = topic;
  fresh_topics_[r.topic_id] = topic;
  changed_topics_.insert(r.name);
}

void ImageBuilder::remember_deleted(wire::TopicHistory history, const wire::RemoveTopicRecord& r) {
  if (!r.partitions.empty()) history.partitions = r.partitions;
  if (!history.partitions.empty())
    image_.deleted[r.topic_id] = std::make_shared<wire::TopicHistory>(std::move(history));
}

void ImageBuilder::apply(const wire::RemoveTopicRecord& r) {
  auto it = image_.topics_by_id.find(r.topic_id);
  if (it == image_.topics_by_id.end()) {
    if (image_.deleted.contains(r.topic_id)) remember_deleted(*image_.deleted.at(r.topic_id), r);
    return;
  }
  if (keeps_histories(image_)) remember_deleted(history_at_deletion(*it->second), r);
  // A restore may bring the topic's id back, and must not find the tiers.
  for (const TierPtr& tier : image_.tiers_of(r.topic_id)) apply(wire::TierRecord{*tier, wire::TierRecord::kDeleted});
  std::string name = it->second->name;
  image_.topics_by_id.erase(r.topic_id);
  image_.unsettled.erase(name);
  image_.topics.erase(name);
  fresh_topics_.erase(r.topic_id);
  changed_topics_.erase(name);
  deleted_topics_[r.topic_id] = name;
  if (!fresh_deleted_ids_)
    image_.deleted_ids = fresh_deleted_ids_ = std::make_shared<std::deque<Uuid>>(*image_.deleted_ids);
  fresh_deleted_ids_->push_back(r.topic_id);
  if (fresh_deleted_ids_->size() > kDeletedTopicsMax) {
    image_.deleted.erase(fresh_deleted_ids_->front());
    fresh_deleted_ids_->pop_front();
  }
  // A topic's configs are removed with it (Kafka: ReplicationControlManager.replay(RemoveTopicRecord)).
  if (image_.configs.erase({ConfigType::topic, name})) changed_configs_.insert({ConfigType::topic, name});
}

void ImageBuilder::apply(const wire::PartitionRecord& r) {
  TopicImage* topic = edit_topic(r.topic_id);
  if (!topic || r.partition_id < 0 || static_cast<size_t>(r.partition_id) > topic->partitions.size()) return;
  const bool is_new = static_cast<size_t>(r.partition_id) == topic->partitions.size();
  if (is_new) topic->partitions.emplace_back();
  PartitionImage& p = topic->partitions[static_cast<size_t>(r.partition_id)];
  const bool was_settled = is_new || p.settled();
  p.replicas = r.replicas;
  p.isr = r.isr;
  p.elr = r.eligible_leader_replicas.value_or(std::vector<BrokerId>{});
  p.last_known_elr = r.last_known_elr.value_or(std::vector<BrokerId>{});
  p.adding_replicas = r.adding_replicas;
  p.removing_replicas = r.removing_replicas;
  p.leader = r.leader;
  p.leader_epoch = r.leader_epoch;
  p.partition_epoch = r.partition_epoch;
  p.unclean_epoch = r.unclean_epoch;
  p.lossy = r.leader_recovery_state == 1;
  p.loss_epoch = r.loss_epoch;
  count_unsettled(*topic, was_settled, p);
}

void ImageBuilder::apply(const wire::PartitionChangeRecord& r) {
  TopicImage* topic = edit_topic(r.topic_id);
  if (!topic || r.partition_id < 0 || static_cast<size_t>(r.partition_id) >= topic->partitions.size()) return;
  PartitionImage& p = topic->partitions[static_cast<size_t>(r.partition_id)];
  const bool was_settled = p.settled();
  const bool lossy = r.leader_recovery_state == 1;
  if (lossy || (r.leader >= 0 && r.leader != p.leader && (!p.eligible(r.leader) || p.in_doubt(r.leader)))) {
    p.unclean_epoch = p.leader_epoch + 1;
    p.lossy = lossy;
    if (lossy && keeps_histories(image_)) p.loss_epoch = p.unclean_epoch;
  }
  if (r.isr) p.isr = *r.isr;
  if (r.replicas) p.replicas = *r.replicas;
  if (r.adding_replicas) p.adding_replicas = *r.adding_replicas;
  if (r.removing_replicas) p.removing_replicas = *r.removing_replicas;
  if (r.eligible_leader_replicas) p.elr = *r.eligible_leader_replicas;
  if (r.last_known_elr) p.last_known_elr = *r.last_known_elr;
  // -2: the leader does not change. Naming a leader, even the same one, starts a new leader epoch; every change starts
  // a new partition epoch (KIP-631).
  if (r.leader != -2) {
    p.leader = r.leader;
    p.leader_epoch++;
  }
  p.partition_epoch++;
  count_unsettled(*topic, was_settled, p);
}

void ImageBuilder::count_unsettled(const TopicImage& topic, bool was_settled, const PartitionImage& now) {
  if (was_settled == now.settled()) return;
  if ((image_.unsettled[topic.name] += was_settled ? 1 : -1) == 0) image_.unsettled.erase(topic.name);
}

void ImageBuilder::apply(const wire::ConfigRecord& r) {
  auto type = static_cast<ConfigType>(r.resource_type);
  if (type == ConfigType::topic && r.name == kCopySetting && !r.value && keeps_histories(image_)) {
    const TopicImage* released = image_.topic(r.resource_name);
    std::string mark = image_.copy_mark(r.resource_name);
    if (released && mark.starts_with(kRestoreMark)) edit_topic(Uuid(released->id))->restored_from = std::move(mark);
  }
  auto& slot = image_.configs[{type, r.resource_name}];
  auto copy = slot ? std::make_shared<ConfigMap>(*slot) : std::make_shared<ConfigMap>();
  if (r.value)
    (*copy)[r.name] = *r.value;
  else
    copy->erase(r.name);
  if (copy->empty())
    image_.configs.erase({type, r.resource_name});
  else
    slot = copy;
  changed_configs_.insert({type, r.resource_name});
}

void ImageBuilder::apply(const wire::TierRecord& r) {
  const TierKey key{r.tier.topic_id, r.tier.partition};
  const auto tier = std::make_shared<const wire::Tier>(r.tier);
  if (r.state == wire::TierRecord::kForgotten) {
    image_.deleted_tiers.erase(tier->id);
    return;
  }
  if (r.state == wire::TierRecord::kDeleted) {
    image_.deleted_tiers[tier->id] = tier;
    if (const TierPtr live = image_.tier(key); live && live->id == tier->id) image_.tiers.erase(key);
  } else if (image_.topic(key.first)) {
    image_.tiers[key] = tier;
  }
  changed_tiers_.insert(key);
}

BrokerImage* ImageBuilder::edit_broker(BrokerId id, BrokerEpoch epoch) {
  auto it = image_.brokers.find(id);
  if (it == image_.brokers.end() || it->second->epoch != epoch) return nullptr;
  auto copy = std::make_shared<BrokerImage>(*it->second);
  it->second = copy;
  changed_brokers_.insert(id);
  return copy.get();
}

void ImageBuilder::apply(const wire::RegisterBrokerRecord& r) {
  auto b = std::make_shared<BrokerImage>();
  b->id = r.broker_id;
  b->epoch = r.broker_epoch;
  b->incarnation_id = r.incarnation_id;
  for (const auto& e : r.end_points) b->listeners.push_back({e.name, {e.host, e.port}});
  b->rack = r.rack;
  b->log_dirs = r.log_dirs;
  b->fenced = r.fenced;
  b->in_controlled_shutdown = r.in_controlled_shutdown;
  image_.brokers[r.broker_id] = b;
  changed_brokers_.insert(r.broker_id);
}

void ImageBuilder::apply(const wire::UnregisterBrokerRecord& r) {
  auto it = image_.brokers.find(r.broker_id);
  if (it == image_.brokers.end() || it->second->epoch != r.broker_epoch) return;
  image_.brokers.erase(it);
  changed_brokers_.insert(r.broker_id);
}

void ImageBuilder::apply(const wire::FenceBrokerRecord& r) {
  if (BrokerImage* b = edit_broker(r.id, r.epoch)) b->fenced = true;
}

void ImageBuilder::apply(const wire::UnfenceBrokerRecord& r) {
  if (BrokerImage* b = edit_broker(r.id, r.epoch)) b->fenced = false;
}

void ImageBuilder::apply(const wire::BrokerRegistrationChangeRecord& r) {
  BrokerImage* b = edit_broker(r.broker_id, r.broker_epoch);
  if (!b) return;
  if (r.fenced != 0) b->fenced = r.fenced > 0;  // 1 fences, -1 unfences (KIP-841)
  if (r.in_controlled_shutdown != 0) b->in_controlled_shutdown = r.in_controlled_shutdown > 0;
  // A broker has one log directory: it is either online or lost for now.
  if (!r.log_dirs.empty()) b->read_only = r.log_dirs.front() == kLostDirectory;
}

void ImageBuilder::apply(const wire::FeatureLevelRecord& r) {
  if (r.feature_level == 0)
    image_.features.erase(r.name);
  else
    image_.features[r.name] = r.feature_level;
}

void ImageBuilder::apply(const wire::ProducerIdsRecord& r) {
  image_.next_producer_id = r.next_producer_id;
  image_.producer_id_floor = std::max(image_.producer_id_floor, r.floor);
}

void ImageBuilder::apply(const wire::AccessControlEntryRecord& r) {
  const auth::Acl acl = acl_of(r, r.pattern_type);
  const bool added = own_table(image_.acls, fresh_tables_.acls).emplace(acl, r.id).second;
  if (added && !acls_by_id_.empty()) acls_by_id_.emplace(r.id, acl);
}

void ImageBuilder::apply(const wire::RemoveAccessControlEntryRecord& r) {
  if (acls_by_id_.empty())
    for (const auto& [acl, id] : *image_.acls) acls_by_id_.emplace(id, acl);
  if (const auto found = acls_by_id_.extract(r.id)) own_table(image_.acls, fresh_tables_.acls).erase(found.mapped());
}

void ImageBuilder::apply(const wire::UserScramCredentialRecord& r) {
  own_table(image_.users, fresh_tables_.users)[r.name][static_cast<auth::Scram>(r.mechanism)] = credential_of(r);
}

void ImageBuilder::apply(const wire::RemoveUserScramCredentialRecord& r) {
  auth::UserTable& users = own_table(image_.users, fresh_tables_.users);
  users[r.name].erase(static_cast<auth::Scram>(r.mechanism));
  if (users[r.name].empty()) users.erase(r.name);
}

void ImageBuilder::apply(const wire::ClientQuotaRecord& r) {
  auth::QuotaTable& quotas = own_table(image_.quotas, fresh_tables_.quotas);
  const auth::QuotaEntity entity = entity_of(r.entity);
  if (r.remove)
    quotas[entity].erase(r.key);
  else
    quotas[entity][r.key] = r.value;
  if (quotas[entity].empty()) quotas.erase(entity);
}

}  // namespace weir::replication
