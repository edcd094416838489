#include "replication/metadata/image_records.h"

#include <utility>

#include "base/cluster/own_topics.h"
#include "replication/metadata/security_records.h"

namespace weir::replication {

namespace {

void add(const BrokerImage& broker, MetadataRecords& out) {
  wire::RegisterBrokerRecord r;
  r.broker_id = broker.id;
  r.broker_epoch = broker.epoch;
  r.incarnation_id = broker.incarnation_id;
  for (const ListenerImage& l : broker.listeners) r.end_points.push_back({l.name, l.endpoint.host, l.endpoint.port, 0});
  r.rack = broker.rack;
  r.log_dirs = broker.log_dirs;
  r.fenced = broker.fenced;
  r.in_controlled_shutdown = broker.in_controlled_shutdown;
  out.emplace_back(std::move(r));
  if (!broker.read_only) return;
  wire::BrokerRegistrationChangeRecord lost;
  lost.broker_id = broker.id;
  lost.broker_epoch = broker.epoch;
  lost.log_dirs = {kLostDirectory};
  out.emplace_back(std::move(lost));
}

void add(const TopicImage& topic, MetadataRecords& out) {
  wire::TopicRecord t;
  t.name = topic.name;
  t.topic_id = topic.id;
  t.restored_from = topic.restored_from;
  out.emplace_back(std::move(t));
}

/// A deleted topic is created and removed again, which every reader of Kafka's format understands.
void add_deleted(const MetadataImage& image, const Uuid& id, MetadataRecords& out) {
  const wire::TopicHistory unknown{.name = std::string(kOwnTopicPrefix) + "deleted"};
  const wire::TopicHistory& history = image.deleted.contains(id) ? *image.deleted.at(id) : unknown;
  add(TopicImage{history.name, id, {}}, out);
  out.emplace_back(wire::RemoveTopicRecord{id, history.partitions});
}

}  // namespace

wire::PartitionRecord partition_record(const TopicImage& topic, size_t i) {
  const PartitionImage& p = topic.partitions[i];
  wire::PartitionRecord r;
  r.partition_id = static_cast<PartitionId>(i);
  r.topic_id = topic.id;
  r.replicas = p.replicas;
  r.isr = p.isr;
  if (!p.elr.empty()) r.eligible_leader_replicas = p.elr;
  if (!p.last_known_elr.empty()) r.last_known_elr = p.last_known_elr;
  r.adding_replicas = p.adding_replicas;
  r.removing_replicas = p.removing_replicas;
  r.leader = p.leader;
  r.leader_epoch = p.leader_epoch;
  r.partition_epoch = p.partition_epoch;
  r.unclean_epoch = p.unclean_epoch;
  r.loss_epoch = p.loss_epoch;
  r.leader_recovery_state = p.lossy ? 1 : 0;
  r.directories.assign(p.replicas.size(), Uuid{});
  return r;
}

ImageRecords::ImageRecords(ImagePtr image)
    : image_(std::move(image)),
      topic_(image_->topics.begin()),
      config_(image_->configs.begin()),
      tier_(image_->tiers.begin()),
      deleted_tier_(image_->deleted_tiers.begin()),
      acl_(image_->acls->begin()),
      user_(image_->users->begin()),
      quota_(image_->quotas->begin()) {}

MetadataRecords ImageRecords::brokers_and_features() const {
  MetadataRecords out;
  for (const auto& [name, level] : image_->features) {
    wire::FeatureLevelRecord r;
    r.name = name;
    r.feature_level = level;
    out.emplace_back(std::move(r));
  }
  for (const auto& [id, broker] : image_->brokers) add(*broker, out);
  wire::ProducerIdsRecord ids;
  ids.next_producer_id = image_->next_producer_id;
  ids.floor = image_->producer_id_floor;
  out.emplace_back(ids);
  if (!image_->store.id.is_zero()) out.emplace_back(image_->store);
  return out;
}

MetadataRecords ImageRecords::next(size_t least) {
  MetadataRecords out;
  if (!std::exchange(begun_, true)) out = brokers_and_features();
  // Before the topics, which may have the same names.
  const auto& deleted = *image_->deleted_ids;
  for (; out.size() < least && deleted_ < deleted.size(); ++deleted_) add_deleted(*image_, deleted[deleted_], out);
  while (out.size() < least && topic_ != image_->topics.end()) {
    const TopicImage& topic = *topic_->second;
    if (partition_ == 0) add(topic, out);
    if (!topic.partitions.empty()) out.emplace_back(partition_record(topic, partition_++));
    if (partition_ == topic.partitions.size()) ++topic_, partition_ = 0;
  }
  for (; out.size() < least && config_ != image_->configs.end(); ++config_) {
    for (const auto& [name, value] : *config_->second) {
      wire::ConfigRecord r;
      r.resource_type = static_cast<int8_t>(config_->first.first);
      r.resource_name = config_->first.second;
      r.name = name;
      r.value = value;
      out.emplace_back(std::move(r));
    }
  }
  for (; out.size() < least && tier_ != image_->tiers.end(); ++tier_)
    out.emplace_back(wire::TierRecord{*tier_->second, wire::TierRecord::kLive});
  for (; out.size() < least && deleted_tier_ != image_->deleted_tiers.end(); ++deleted_tier_)
    out.emplace_back(wire::TierRecord{*deleted_tier_->second, wire::TierRecord::kDeleted});
  for (; out.size() < least && acl_ != image_->acls->end(); ++acl_)
    out.emplace_back(acl_record(acl_->first, acl_->second));
  for (; out.size() < least && user_ != image_->users->end(); ++user_)
    for (const auto& [mechanism, credential] : user_->second)
      out.emplace_back(credential_record(user_->first, mechanism, credential));
  for (; out.size() < least && quota_ != image_->quotas->end(); ++quota_)
    for (const auto& [key, value] : quota_->second) out.emplace_back(quota_record(quota_->first, key, value));
  return out;
}

}  // namespace weir::replication
