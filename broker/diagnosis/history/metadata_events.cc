#include "broker/diagnosis/history/metadata_events.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/wire/codec.h"
#include "base/wire/records/leader_change_message.h"
#include "broker/diagnosis/history/event_log.h"

namespace weir::broker {
namespace {

class BatchEvents {
 public:
  using Kind = service::EventKind;
  BatchEvents(WallMillis time_ms, const replication::MetadataImage& before) : time_ms_(time_ms), before_(before) {}

  void controller(const wire::RecordBatchView& batch) {
    auto records = wire::RecordIterator::open(batch);
    while (const auto record = records ? records->next() : std::nullopt) {
      const auto type = wire::parse_control_key(*record);
      if (!type || *type != wire::ControlType::leader_change || !record->value) continue;
      if (const auto change = wire::decode<wire::LeaderChangeMessage>(*record->value, 0))
        of_node(Kind::controller_change, change->leader_id);
    }
  }

  void node(const wire::RegisterBrokerRecord& r) {
    set_alive(r.broker_id, false, "restarted");  // nobody could fence it: the quorum was away
    set_alive(r.broker_id, !r.fenced);
  }
  void node(const wire::UnregisterBrokerRecord& r) { of_node(Kind::node_down, r.broker_id, "removed"); }
  void node(const wire::FenceBrokerRecord& r) { set_alive(r.id, false); }
  void node(const wire::UnfenceBrokerRecord& r) { set_alive(r.id, true); }
  void node(const wire::BrokerRegistrationChangeRecord& r) {
    if (r.fenced != 0) set_alive(r.broker_id, r.fenced < 0);
    if (r.in_controlled_shutdown > 0) stopping_.insert(r.broker_id);
    const replication::BrokerImage* was = before_.broker(r.broker_id);
    if (was && !r.log_dirs.empty() && was->read_only != (r.log_dirs.front() == replication::kLostDirectory))
      of_node(Kind::log_dir_offline, r.broker_id, was->read_only ? "recovered" : "failed");
  }
  void node(const auto&) {}

  void topic(const wire::TopicRecord& r) { grown_[r.topic_id] = of_topic(Kind::topic_created, r.name); }
  void topic(const wire::PartitionRecord& r) {
    if (const auto* was = before_.topic(r.topic_id); was && r.partition_id >= std::ssize(was->partitions))
      grown_.try_emplace(r.topic_id, of_topic(Kind::topic_changed, was->name, "partitions"));
    if (const auto it = grown_.find(r.topic_id); it != grown_.end()) it->second.partitions = r.partition_id + 1;
  }
  void topic(const wire::RemoveTopicRecord& r) {
    if (const auto* was = before_.topic(r.topic_id)) log_.add(of_topic(Kind::topic_deleted, was->name));
  }
  void topic(const wire::ConfigRecord& r) {
    if (r.resource_type == static_cast<int8_t>(replication::ConfigType::topic) && before_.topic(r.resource_name) &&
        configured_.insert(r.resource_name).second)
      log_.add(of_topic(Kind::topic_changed, r.resource_name, "settings"));
  }
  void topic(const wire::PartitionChangeRecord& r) {
    const replication::TopicImage* known = before_.topic(r.topic_id);
    const replication::PartitionImage* first = known ? before_.partition({known->name, r.partition_id}) : nullptr;
    if (!first) return;
    replication::PartitionImage* was = &changed_.try_emplace({r.topic_id, r.partition_id}, *first).first->second;
    const auto add = [&](Kind kind, BrokerId id, const char* state = "", BrokerId former = kNoBroker) {
      const auto some = [](BrokerId b) { return b == kNoBroker ? std::nullopt : std::optional(b); };
      log_.add({0, time_ms_, kind, "", known->name, r.partition_id, some(id), some(former), state});
    };
    const auto has = [](const std::vector<BrokerId>& ids, BrokerId id) { return std::ranges::count(ids, id) > 0; };
    constexpr BrokerId kSameLeader = -2;
    if (r.leader != kSameLeader && r.leader != was->leader)
      add(Kind::leader_change, r.leader, cause_of_election(r, *was), was->leader);
    // A planned move is not reported as a failure.
    for (const BrokerId id : was->replicas) {
      if (r.replicas && !has(*r.replicas, id))
        add(Kind::replica_moved, id, "removed");
      else if (!r.isr || was->in_sync(id) == has(*r.isr, id))
        continue;
      else if (was->in_sync(id))
        add(Kind::isr_shrink, id);
      else
        has(was->adding_replicas, id) ? add(Kind::replica_moved, id, "added") : add(Kind::isr_expand, id);
    }
    if (r.leader != kSameLeader) was->leader = r.leader;
    if (r.isr) was->isr = *r.isr;
    if (r.replicas) was->replicas = *r.replicas;
    if (r.adding_replicas) was->adding_replicas = *r.adding_replicas;
  }
  void topic(const auto&) {}

  std::vector<service::EventView> take() {
    for (auto& [id, event] : grown_) log_.add(std::move(event));
    return log_.recent(SIZE_MAX);
  }

 private:
  /// A leader that steps down on purpose stays in sync, or is being stopped, or its replica has moved away.
  const char* cause_of_election(const wire::PartitionChangeRecord& r, const replication::PartitionImage& was) const {
    const replication::BrokerImage* former = before_.broker(was.leader);
    if (!former) return "";
    if (former->in_controlled_shutdown || stopping_.contains(was.leader)) return "planned";
    if (failing_.contains(was.leader) || former->read_only || r.leader == kNoBroker) return "failover";
    const bool stays = std::ranges::count(r.isr.value_or(was.isr), was.leader) > 0;
    return stays || (r.replicas && std::ranges::count(*r.replicas, was.leader) == 0) ? "planned" : "failover";
  }
  void set_alive(BrokerId id, bool alive, const char* state = "") {
    if (std::exchange(is_up_.try_emplace(id, before_.alive(id)).first->second, alive) == alive) return;
    of_node(alive ? Kind::node_up : Kind::node_down, id,
            !alive && before_.broker(id) && before_.broker(id)->in_controlled_shutdown ? "stopped" : state);
  }
  void of_node(Kind kind, BrokerId id, const char* state = "") {
    if (kind == Kind::node_down || kind == Kind::log_dir_offline) failing_.insert(id);
    log_.add({.time_ms = time_ms_, .kind = kind, .node = id, .state = state});
  }
  service::EventView of_topic(Kind kind, const std::string& name, const char* state = "") const {
    return {.time_ms = time_ms_, .kind = kind, .topic = name, .state = state};
  }

  const WallMillis time_ms_;
  const replication::MetadataImage& before_;
  EventLog log_;
  std::map<BrokerId, bool> is_up_;
  std::set<BrokerId> stopping_, failing_;  // as of this batch
  /// A batch may have several records for a partition; each is compared with what the one before left.
  std::map<std::pair<Uuid, PartitionId>, replication::PartitionImage> changed_;
  std::map<Uuid, service::EventView> grown_;  // topics that get partitions
  std::set<std::string> configured_;
};

}  // namespace

std::vector<service::EventView> metadata_events(const wire::RecordBatchView& batch,
                                                const replication::MetadataRecords& records,
                                                const replication::MetadataImage& before) {
  BatchEvents events(batch.max_timestamp(), before);
  if (batch.is_control()) events.controller(batch);
  // Causes come before their effects.
  for (const auto& record : records) std::visit([&](const auto& r) { events.node(r); }, record);
  for (const auto& record : records) std::visit([&](const auto& r) { events.topic(r); }, record);
  return events.take();
}

}  // namespace weir::broker
