#include "replication/controller/internal_topic_growth.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/cluster/own_topics.h"
#include "replication/controller/placement.h"
#include "replication/controller/planned_moves.h"
#include "replication/controller/reassignment.h"

namespace weir::replication {
namespace {

constexpr size_t kOwnTopicsFactor = 3;

struct WantedReplicas {
  size_t factor = SIZE_MAX;
  size_t min_isr = SIZE_MAX;
};

/// A topic that was created with fewer replicas than its min.insync.replicas has their number as its minimum.
void raise_min_isr(const ControllerContext& c, const TopicImage& topic, size_t min_isr, MetadataRecords& out) {
  const std::string key = "min.insync.replicas";
  const size_t replicas = topic.partitions.front().replicas.size();
  const ConfigMap& own = c.image.config(ConfigType::topic, topic.name);
  if (const auto set = own.find(key); min_isr > replicas && set != own.end() && set->second == std::to_string(replicas))
    out.emplace_back(
        wire::ConfigRecord{static_cast<int8_t>(ConfigType::topic), topic.name, key, std::to_string(min_isr)});
}

void add_replicas(const ControllerContext& c, const TopicImage& topic, const std::vector<BrokerId>& active,
                  WantedReplicas wanted, TopicGrowth& out) {
  wire::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = true;
  auto& moves = request.topics.emplace_back();
  moves.name = topic.name;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    std::vector<BrokerId> replicas = without(topic.partitions[i].replicas, topic.partitions[i].removing_replicas);
    std::vector<BrokerId> spare = without(active, replicas);
    if (!spare.empty()) std::ranges::rotate(spare, spare.begin() + static_cast<ptrdiff_t>(i % spare.size()));
    const size_t before = replicas.size();
    while (!spare.empty() && replicas.size() < wanted.factor) {
      const auto next = std::ranges::min_element(spare, {},
                                                 [&](BrokerId id) { return rack_neighbours(c.image, id, replicas); });
      replicas.push_back(*next);
      spare.erase(next);
    }
    wanted.min_isr = std::min(wanted.min_isr, replicas.size());
    if (replicas.size() > before) moves.partitions.push_back({static_cast<PartitionId>(i), std::move(replicas)});
  }
  if (moves.partitions.empty()) return;
  if (std::ranges::any_of(topic.partitions, [](const auto& p) { return p.reassigning() || p.leader == kNoBroker; })) {
    out.postponed = true;
    return;
  }
  const auto decision = decide(c, request);
  if (!decision || decision->records.empty()) return;
  out.records.insert(out.records.end(), decision->records.begin(), decision->records.end());
  if (decision->records.size() == moves.partitions.size()) raise_min_isr(c, topic, wanted.min_isr, out.records);
}

}  // namespace

TopicGrowth grow_internal_topics(const ControllerContext& c, BrokerSessions& sessions) {
  std::map<std::string, WantedReplicas> wanted;
  std::vector<BrokerId> active;
  for (const auto& [id, broker] : c.image.brokers) {
    if (broker->fenced) continue;
    const BrokerSessions::Session* session = sessions.find(id);
    if (session == nullptr || session->internal_topics.empty()) return {.postponed = true};
    if (is_active(c.image, id)) active.push_back(id);
    for (const auto& topic : session->internal_topics) {
      WantedReplicas& least = wanted[topic.name];
      least.factor = std::min(least.factor, static_cast<size_t>(std::max(topic.replication_factor, 1)));
      least.min_isr = std::min(least.min_isr, static_cast<size_t>(std::max(topic.min_isr, 1)));
    }
  }
  for (auto own = c.image.topics.lower_bound(kOwnTopicPrefix); own != c.image.topics.end() && is_own_topic(own->first);
       ++own)
    wanted[own->first] = {kOwnTopicsFactor, 1};
  active = without(active, drained_brokers(c.image));
  TopicGrowth out;
  for (const auto& [name, replicas] : wanted)
    if (const TopicImage* topic = c.image.topic(name)) add_replicas(c, *topic, active, replicas, out);
  return out;
}

}  // namespace weir::replication
