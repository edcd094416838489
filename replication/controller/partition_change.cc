#include "replication/controller/partition_change.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::replication {

namespace {

bool holds(const std::vector<BrokerId>& v, BrokerId id) { return std::find(v.begin(), v.end(), id) != v.end(); }

/// Whether the reassignment can end with this ISR. The rule is that of Kafka's PartitionReassignmentReplicas: all new
/// replicas are in sync and, if the partition shrinks, so are all that remain.
bool completes_reassignment(const PartitionImage& p, const std::vector<BrokerId>& isr, const PartitionPlan& plan) {
  if (!p.reassigning()) return false;
  const std::vector<BrokerId> target = without(p.replicas, p.removing_replicas);
  const bool shrinks = p.adding_replicas.size() < p.removing_replicas.size();
  const std::vector<BrokerId> needed = shrinks ? target : without(p.adding_replicas, p.removing_replicas);
  return without(needed, isr).empty() && std::ranges::any_of(without(isr, p.removing_replicas), plan.may_lead);
}

/// The eligible leader replicas beside this ISR. A leader commits nothing while there are any, so they keep having all
/// that is committed. In assignment order.
std::vector<BrokerId> eligible_replicas(const PartitionImage& now, const std::vector<BrokerId>& replicas,
                                        const std::vector<BrokerId>& isr, size_t min_isr, const PartitionPlan& plan) {
  if (isr.size() >= min_isr) return {};
  std::vector<BrokerId> elr = without(replicas, isr);
  std::erase_if(elr, [&](BrokerId id) { return id == plan.incomplete || !now.eligible(id); });
  return elr;
}

}  // namespace

std::vector<BrokerId> without(std::vector<BrokerId> ids, const std::vector<BrokerId>& others) {
  std::erase_if(ids, [&](BrokerId id) { return holds(others, id); });
  return ids;
}

bool is_serving(const MetadataImage& image, BrokerId id) {
  const BrokerImage* b = image.broker(id);
  return b && !b->fenced && !b->in_controlled_shutdown;
}

std::function<bool(BrokerId)> serving(const MetadataImage& image) {
  return [&image](BrokerId id) { return is_serving(image, id); };
}

bool is_active(const MetadataImage& image, BrokerId id) {
  return is_serving(image, id) && !image.broker(id)->read_only;
}

std::optional<wire::PartitionChangeRecord> plan_change(const PartitionImage& now, const Uuid& topic,
                                                       PartitionId partition, const PartitionPlan& plan) {
  std::vector<BrokerId> isr = plan.lost ? std::vector<BrokerId>{} : plan.isr.empty() ? now.isr : plan.isr;
  std::vector<BrokerId> last_known = without(now.last_known_elr, plan.cleared);
  for (const BrokerId id : plan.lost ? now.isr : std::vector{plan.doubtful})
    if (id != kNoBroker && !holds(last_known, id)) last_known.push_back(id);
  const auto trusted = [&](BrokerId id) { return !holds(last_known, id); };
  const bool completes = completes_reassignment(now, without(isr, last_known), plan);
  if (completes) isr = without(isr, now.removing_replicas);
  BrokerId leader = kNoBroker;
  bool stays = now.leader != kNoBroker && holds(isr, now.leader) && plan.may_lead(now.leader);
  auto electable = [&](BrokerId id) { return holds(isr, id) && trusted(id) && plan.may_lead(id); };
  auto rank = [&](BrokerId id) {
    auto it = plan.last_choice.find(id);
    return it == plan.last_choice.end() ? MonoTime{INT64_MIN} : it->second;
  };
  if (stays) {
    bool back = plan.prefer_first && electable(now.replicas.front()) &&
                !plan.last_choice.contains(now.replicas.front());
    leader = back ? now.replicas.front() : now.leader;
  } else {
    for (BrokerId r : now.replicas)
      if (electable(r) && (leader == kNoBroker || rank(r) < rank(leader))) leader = r;
  }
  if (leader == kNoBroker && plan.may_serve) {
    auto serves = [&](BrokerId id) { return holds(isr, id) && trusted(id) && plan.may_serve(id); };
    auto first = std::find_if(now.replicas.begin(), now.replicas.end(), serves);
    leader = serves(now.leader) ? now.leader : first != now.replicas.end() ? *first : kNoBroker;
  }
  const std::vector<BrokerId> replicas = completes ? without(now.replicas, now.removing_replicas) : now.replicas;
  // As for the leader, the replicas that a move adds count only when it has ended.
  const size_t min_isr = std::min(plan.min_isr, replicas.size() - (completes ? 0 : now.adding_replicas.size()));
  std::vector<BrokerId> elr = eligible_replicas(now, replicas, isr, min_isr, plan);
  const auto first = std::ranges::find_if(elr, [&](BrokerId id) { return trusted(id) && plan.may_lead(id); });
  if (leader == kNoBroker && first != elr.end()) {
    leader = *first;
    isr = {leader};
    elr = eligible_replicas(now, replicas, isr, min_isr, plan);
  }
  const auto eligible = [&](BrokerId id) { return holds(isr, id) || holds(elr, id); };
  wire::PartitionChangeRecord r;
  if (leader == kNoBroker && plan.unclean) {
    for (BrokerId r : now.replicas)
      if (plan.may_lead(r) && (leader == kNoBroker || (!trusted(leader) && trusted(r)))) leader = r;
    // A replica in doubt most likely has everything, so it is not passed over without a look at the logs.
    const bool compare = std::ranges::any_of(last_known,
                                             [&](BrokerId id) { return eligible(id) && plan.may_lead(id); });
    if (compare || plan.longest != kNoBroker) leader = plan.longest;
    if (leader != kNoBroker && !compare) r.leader_recovery_state = 1;
    if (leader != kNoBroker) isr = {leader}, elr.clear();
  }
  r.topic_id = topic;
  r.partition_id = partition;
  if (isr != now.isr) r.isr = isr;
  if (leader != now.leader) r.leader = leader;
  if (elr != now.elr) r.eligible_leader_replicas = elr;
  if (!isr.empty()) std::erase_if(last_known, [&](BrokerId id) { return id == leader || !eligible(id); });
  if (last_known != now.last_known_elr) r.last_known_elr = last_known;
  if (completes) {
    r.replicas = replicas;
    r.adding_replicas = r.removing_replicas = std::vector<BrokerId>{};
    // A new leader epoch voids the fetches of removed replicas, which would be wrong if they are added again.
    if (!now.removing_replicas.empty()) r.leader = leader;
  }
  if (!r.isr && !r.eligible_leader_replicas && !r.last_known_elr && r.leader == -2 && !completes) return std::nullopt;
  CHECK(!isr.empty() || plan.lost || now.isr.empty(), "an ISR keeps its last member unless that is lost", partition);
  CHECK(leader == kNoBroker || holds(isr, leader), "a leader is in its ISR", leader);
  return r;
}

void for_each_partition_of(const MetadataImage& image, BrokerId broker,
                           const std::function<void(const TopicImage&, PartitionId, const PartitionImage&)>& visit) {
  for (const auto& [name, topic] : image.topics)
    for (size_t i = 0; i < topic->partitions.size(); i++)
      if (holds(topic->partitions[i].replicas, broker))
        visit(*topic, static_cast<PartitionId>(i), topic->partitions[i]);
}

}  // namespace weir::replication
