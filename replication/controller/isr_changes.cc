#include "replication/controller/isr_changes.h"

#include <algorithm>
#include <set>

#include "base/cluster/version_levels.h"
#include "replication/call.h"
#include "replication/controller/brokers.h"
#include "replication/controller/partition_change.h"
#include "replication/metadata/share_version.h"
#include "replication/metadata/weir_version.h"

namespace weir::replication {

namespace {

// Kafka: MetadataVersion.IBP_4_4_IV2, and IBP_3_3_IV3 as the oldest that 4.x upgrades from. The level is only for
// Kafka's tools; what a cluster may store depends on weir.version.
constexpr int16_t kMetadataVersion = 33;
constexpr int16_t kMetadataVersionMin = 7;

struct NewMember {
  BrokerId id;
  BrokerEpoch epoch;  // -1: unknown
};

std::vector<NewMember> new_isr(const wire::AlterPartitionRequest::PartitionData& p, int16_t version) {
  std::vector<NewMember> out;
  if (version >= 3)
    for (const auto& b : p.new_isr_with_epochs) out.push_back({b.broker_id, b.broker_epoch});
  else
    for (BrokerId b : p.new_isr) out.push_back({b, -1});
  return out;
}

/// Checks in the order of Kafka's ReplicationControlManager.validateAlterPartitionData.
ErrorCode check(const ControllerContext& c, BrokerId from, const wire::AlterPartitionRequest::PartitionData& p,
                const PartitionImage& now, const std::vector<NewMember>& isr, const std::set<BrokerId>& aside) {
  // Newer than our metadata: this controller is out of date, and the leader has heard from a newer one.
  if (p.leader_epoch > now.leader_epoch || p.partition_epoch > now.partition_epoch) return ErrorCode::not_controller;
  if (p.leader_epoch < now.leader_epoch) return ErrorCode::fenced_leader_epoch;
  if (from != now.leader) return ErrorCode::invalid_request;
  if (p.partition_epoch < now.partition_epoch) return ErrorCode::invalid_update_version;
  std::set<BrokerId> members;
  for (const NewMember& m : isr) {
    if (!members.insert(m.id).second) return ErrorCode::invalid_request;
    if (std::find(now.replicas.begin(), now.replicas.end(), m.id) == now.replicas.end())
      return ErrorCode::invalid_request;
  }
  if (!members.count(from)) return ErrorCode::invalid_request;
  for (const NewMember& m : isr) {
    const BrokerImage* b = c.image.broker(m.id);
    if (!b || !is_serving(c.image, m.id) || (m.epoch != -1 && m.epoch != b->epoch))
      return ErrorCode::ineligible_replica;
    bool joins = !now.in_sync(m.id);
    if (joins && (b->read_only || aside.contains(m.id))) return ErrorCode::ineligible_replica;
  }
  return ErrorCode::none;
}

}  // namespace

Result<ControllerDecision<wire::AlterPartitionResponse>> decide(const ControllerContext& c,
                                                                const wire::AlterPartitionRequest& r, int16_t version,
                                                                const std::set<BrokerId>& aside) {
  ControllerDecision<wire::AlterPartitionResponse> d;
  const BrokerImage* broker = c.image.broker(r.broker_id);
  if (!broker || broker->epoch != r.broker_epoch) {
    d.response.error_code = number(ErrorCode::stale_broker_epoch);
    return d;
  }
  for (const auto& t : r.topics) {
    const TopicImage* topic = c.image.topic(t.topic_id);
    wire::AlterPartitionResponse::TopicData answers;
    answers.topic_id = t.topic_id;
    for (const auto& p : t.partitions) {
      wire::AlterPartitionResponse::PartitionData a;
      a.partition_index = p.partition_index;
      const PartitionImage* now = topic ? c.image.partition({topic->name, p.partition_index}) : nullptr;
      std::vector<NewMember> isr = new_isr(p, version);
      ErrorCode error = !topic ? ErrorCode::unknown_topic_id
                        : !now ? ErrorCode::unknown_topic_or_partition
                               : check(c, r.broker_id, p, *now, isr, aside);
      a.error_code = number(error);
      if (error == ErrorCode::none) {
        std::vector<BrokerId> ids;
        for (const NewMember& m : isr) ids.push_back(m.id);
        auto may_lead = [&](BrokerId id) { return is_active(c.image, id); };
        ids = without_read_only(c, topic->name, ids, may_lead);
        auto record = plan_change(c, *topic, p.partition_index, *now,
                                  {.isr = ids, .may_lead = may_lead, .may_serve = serving(c.image)});
        a.leader_id = now->leader;
        a.leader_epoch = now->leader_epoch;
        a.isr = record && record->isr ? *record->isr : ids;  // smaller if this completes a reassignment
        a.partition_epoch = now->partition_epoch;
        if (record) {
          a.partition_epoch++;
          // The response cannot name eligible leader replicas, so the leader is made to wait for the metadata.
          if (!record->eligible_leader_replicas.value_or(now->elr).empty())
            a.error_code = number(ErrorCode::invalid_update_version);
          // The leader was reassigned, or it cannot write and the new ISR has a member that can.
          if (record->leader != -2) a.error_code = number(ErrorCode::new_leader_elected);
          d.records.push_back(*record);
        }
      }
      answers.partitions.push_back(std::move(a));
    }
    d.response.topics.push_back(std::move(answers));
  }
  return d;
}

Result<ControllerDecision<wire::AssignReplicasToDirsResponse>> decide(const ControllerContext& c,
                                                                      const wire::AssignReplicasToDirsRequest& r) {
  ControllerDecision<wire::AssignReplicasToDirsResponse> d;
  const BrokerImage* broker = c.image.broker(r.broker_id);
  if (!broker || broker->epoch != r.broker_epoch) {
    d.response.error_code = number(ErrorCode::stale_broker_epoch);
    return d;
  }
  auto may_lead = [&](BrokerId id) { return id != r.broker_id && is_active(c.image, id); };
  auto may_serve = [&](BrokerId id) { return id != r.broker_id && is_serving(c.image, id); };
  auto move = [&](const TopicImage& topic, PartitionId index) {
    const PartitionImage* p = c.image.partition({topic.name, index});
    if (!p) return ErrorCode::unknown_topic_or_partition;
    std::vector<BrokerId> rest;
    std::copy_if(p->isr.begin(), p->isr.end(), std::back_inserter(rest), may_serve);
    if (!p->in_elr(r.broker_id) && (rest.empty() || rest.size() == p->isr.size())) return ErrorCode::none;
    auto record = plan_change(c, topic, index, *p,
                              {.isr = rest,
                               .may_lead = may_lead,
                               .last_choice = c.last_choice,
                               .may_serve = may_serve,
                               .incomplete = r.broker_id});
    if (record) d.records.push_back(*record);
    return ErrorCode::none;
  };
  // The records whose loss has emptied the ISR are back. The replica is in doubt, so the logs are compared first.
  auto take_back = [&](const TopicImage& topic, PartitionId index) {
    const PartitionImage* p = c.image.partition({topic.name, index});
    if (!p) return ErrorCode::unknown_topic_or_partition;
    if (!p->isr.empty() || std::ranges::count(p->last_known_elr, r.broker_id) == 0) return ErrorCode::none;
    auto record = plan_change(c, topic, index, *p,
                              {.isr = {r.broker_id}, .may_lead = may_lead, .may_serve = may_serve});
    if (record) d.records.push_back(*record);
    return ErrorCode::none;
  };
  for (const auto& dir : r.directories) {
    const bool own = std::ranges::count(broker->log_dirs, dir.id) > 0;
    wire::AssignReplicasToDirsResponse::DirectoryData directory;
    directory.id = dir.id;
    for (const auto& t : dir.topics) {
      const TopicImage* topic = c.image.topic(t.topic_id);
      wire::AssignReplicasToDirsResponse::TopicData answers;
      answers.topic_id = t.topic_id;
      for (const auto& p : t.partitions) {
        ErrorCode error = dir.id != kLostDirectory && !own ? ErrorCode::invalid_request
                          : !topic                         ? ErrorCode::unknown_topic_id
                          : dir.id != kLostDirectory       ? take_back(*topic, p.partition_index)
                                                           : move(*topic, p.partition_index);
        answers.partitions.push_back({p.partition_index, number(error)});
      }
      directory.topics.push_back(std::move(answers));
    }
    d.response.directories.push_back(std::move(directory));
  }
  return d;
}

Result<ControllerDecision<wire::AllocateProducerIdsResponse>> decide(const ControllerContext& c,
                                                                     const wire::AllocateProducerIdsRequest& r) {
  ControllerDecision<wire::AllocateProducerIdsResponse> d;
  // A node without the broker role has no epoch. It needs ids for the commands of `weir` that connect to it.
  const BrokerImage* broker = c.image.broker(r.broker_id);
  if (r.broker_id < 0 || r.broker_epoch != (broker ? broker->epoch : -1)) {
    d.response.error_code = number(ErrorCode::stale_broker_epoch);
    return d;
  }
  ProducerId first = c.image.next_producer_id;
  if (first > INT64_MAX - kProducerIdBlock) {
    d.response.error_code = number(ErrorCode::unknown_server_error);
    return d;
  }
  d.response.producer_id_start = first;
  d.response.producer_id_len = kProducerIdBlock;
  wire::ProducerIdsRecord record;
  record.broker_id = r.broker_id;
  record.broker_epoch = r.broker_epoch;
  record.next_producer_id = first + kProducerIdBlock;
  d.records.push_back(record);
  return d;
}

std::vector<FeatureRange> supported_features() {
  return {{"metadata.version", kMetadataVersionMin, kMetadataVersion},
          {kElrFeature, 0, 1},
          {"group.version", 0, 1},
          {kShareFeature, 0, kDeadLetterVersion},
          {"streams.version", 0, 1},
          {"transaction.version", 0, 2},
          {kWeirVersionFeature, kOldestLevel, kNewestLevel}};
}

MetadataRecords bootstrap_records(WeirVersion level_max) {
  MetadataRecords out;
  auto add = [&](const char* name, int16_t level) {
    wire::FeatureLevelRecord r;
    r.name = name;
    r.feature_level = level;
    out.push_back(r);
  };
  add("metadata.version", kMetadataVersion);
  add(kElrFeature, 1);
  add("group.version", 1);
  add(kShareFeature, kDeadLetterVersion);
  add("streams.version", 1);
  add("transaction.version", 2);
  add(kWeirVersionFeature, level_max);
  return out;
}

MetadataRecords oldest_level_records(const MetadataImage& image) {
  constexpr WeirVersion kFirstWithDeadLetters = 3;  // From this level on, a lower share.version is the user's choice.
  MetadataRecords out{wire::FeatureLevelRecord{kWeirVersionFeature, kOldestLevel}};
  if (finalized_level(image) < kFirstWithDeadLetters && share_version(image) == 1)
    out.emplace_back(wire::FeatureLevelRecord{kShareFeature, kDeadLetterVersion});
  return out;
}

namespace {

/// Why a feature cannot go from level `now` to the requested one; empty if it can. Kafka:
/// FeatureControlManager.updateFeature.
std::string refusal_of(const wire::UpdateFeaturesRequest::FeatureUpdateKey& update, int16_t now, int16_t version) {
  constexpr int8_t kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3;
  const int8_t type = version >= 1 ? update.upgrade_type : update.allow_downgrade ? kSafeDowngrade : kUpgrade;
  if (type < kUpgrade || type > kUnsafeDowngrade) return "The controller does not support the given upgrade type.";
  const auto features = supported_features();
  auto known = std::find_if(features.begin(), features.end(),
                            [&](const FeatureRange& f) { return update.feature == f.name; });
  const int16_t level = update.max_version_level;
  if (known == features.end()) return "The controller does not support the feature.";
  if (update.feature == kWeirVersionFeature && level != now)
    return "The controller raises it once all nodes are upgraded and no weir.version.max holds it. It is never "
           "lowered.";
  if (level < known->min || level > known->max)
    return "Local controller only supports versions " + std::to_string(known->min) + "-" + std::to_string(known->max);
  if (level < now && (type == kUpgrade || update.feature == "metadata.version"))
    return "Can't downgrade the version of this feature.";
  if (level > now && version >= 1 && type != kUpgrade) return "Can't downgrade to a newer version.";
  return "";
}

}  // namespace

Result<ControllerDecision<wire::UpdateFeaturesResponse>> decide(const ControllerContext& c,
                                                                const wire::UpdateFeaturesRequest& r, int16_t version) {
  ControllerDecision<wire::UpdateFeaturesResponse> d;
  d.response.error_message.reset();
  MetadataRecords records;
  for (const auto& u : r.feature_updates) {
    const int16_t now = c.image.level_of(u.feature);
    if (std::string why = refusal_of(u, now, version); !why.empty()) {
      // All or nothing: after an error, the response has no results per feature in any version.
      d.response.error_code = number(ErrorCode::invalid_update_version);
      d.response.error_message =
          "The update failed for all features since the following feature had an error: "
          "Invalid update version " +
          std::to_string(u.max_version_level) + " for feature " + u.feature + ". " + why;
      d.response.results.clear();
      return d;
    }
    if (u.max_version_level != now) {
      wire::FeatureLevelRecord record;
      record.name = u.feature;
      record.feature_level = u.max_version_level;
      records.push_back(record);
    }
    // Later versions only have the top-level code.
    if (version <= 1) d.response.results.push_back({u.feature, 0, std::nullopt});
  }
  if (!r.validate_only) d.records = std::move(records);
  return d;
}

}  // namespace weir::replication
