#include "replication/controller/reassignment.h"

#include <set>

#include <fmt/format.h>

#include "replication/controller/brokers.h"
#include "replication/controller/topics.h"

namespace weir::replication {
namespace {

/// The record that gives a partition the replicas of `wanted`, and a leader among them; none if nothing changes.
std::optional<wire::PartitionChangeRecord> change_to(const ControllerContext& c, const TopicImage& topic,
                                                     PartitionId index, const PartitionImage& wanted, bool unclean) {
  const PartitionImage& now = topic.partitions[static_cast<size_t>(index)];
  auto record = plan_change(c, topic, index, wanted,
                            {.isr = wanted.isr,
                             .may_lead = [&](BrokerId id) { return is_active(c.image, id); },
                             .unclean = unclean,
                             .last_choice = c.last_choice,
                             .may_serve = serving(c.image)});
  if (!record && wanted == now) return std::nullopt;
  if (!record) record = wire::PartitionChangeRecord{.partition_id = index, .topic_id = topic.id};
  if (!record->isr && wanted.isr != now.isr) record->isr = wanted.isr;
  if (record->leader == -2 && !without(now.replicas, wanted.replicas).empty())
    record->leader = now.leader;        // new epoch
  if (record->replicas) return record;  // it is complete already
  record->replicas = wanted.replicas;
  record->adding_replicas = wanted.adding_replicas;
  record->removing_replicas = wanted.removing_replicas;
  return record;
}

PartError reassign(const ControllerContext& c, const std::vector<BrokerId>& target, bool same_count,
                   PartitionImage& p) {
  if (PartError e = check_assignment(c, target, 0); e.code != ErrorCode::none) return e;
  const size_t count = p.replicas.size() - p.removing_replicas.size();
  if (same_count && target.size() != count)
    return {ErrorCode::invalid_replication_factor,
            fmt::format("The replication factor is changed from {} to {}", count, target.size())};
  // A replica that only an earlier target asked for is both added and removed, so that it goes in either case.
  const std::vector<BrokerId> original = without(p.replicas, p.adding_replicas);
  p.removing_replicas = without(p.replicas, target);
  p.replicas = target;
  p.replicas.insert(p.replicas.end(), p.removing_replicas.begin(), p.removing_replicas.end());
  p.adding_replicas = without(p.replicas, original);
  return {};
}

PartError cancel(PartitionImage& p) {
  if (!p.reassigning()) return {ErrorCode::no_reassignment_in_progress, "No partition reassignment is in progress."};
  p.replicas = without(p.replicas, p.adding_replicas);
  p.isr = without(p.isr, p.adding_replicas);
  p.adding_replicas.clear();
  p.removing_replicas.clear();
  return {};
}

PartError alter(const ControllerContext& c, const TopicPartition& tp,
                const std::optional<std::vector<BrokerId>>& target, bool same_count, MetadataRecords& out) {
  const PartitionImage* now = c.image.partition(tp);
  if (!now) return {ErrorCode::unknown_topic_or_partition, "There is no partition " + tp.to_string() + "."};
  PartitionImage wanted = *now;
  if (PartError e = target ? reassign(c, *target, same_count, wanted) : cancel(wanted); e.code != ErrorCode::none)
    return e;
  const bool loses_isr = wanted.isr.empty() && !now->isr.empty();
  auto record = change_to(c, *c.image.topic(tp.topic), tp.partition, wanted,
                          loses_isr && unclean_election_enabled(c, tp.topic));
  if (loses_isr && record->isr->empty())
    return {ErrorCode::invalid_replica_assignment,
            "Only new replicas of " + tp.to_string() + " are in sync, so cancelling would lose records."};
  if (record) out.push_back(*record);
  return {};
}

}  // namespace

Result<ControllerDecision<wire::AlterPartitionReassignmentsResponse>> decide(
    const ControllerContext& c, const wire::AlterPartitionReassignmentsRequest& r) {
  ControllerDecision<wire::AlterPartitionReassignmentsResponse> d;
  d.response.error_message.reset();
  d.response.allow_replication_factor_change = r.allow_replication_factor_change;
  std::set<TopicPartition> seen;
  for (const auto& topic : r.topics) {
    auto& out = d.response.responses.emplace_back();
    out.name = topic.name;
    for (const auto& p : topic.partitions) {
      const TopicPartition tp{topic.name, p.partition_index};
      const PartError e = seen.insert(tp).second
                              ? alter(c, tp, p.replicas, !r.allow_replication_factor_change, d.records)
                              : PartError{ErrorCode::invalid_request, "The partition is named more than once."};
      out.partitions.push_back({p.partition_index, static_cast<int16_t>(e.code),
                                e.code == ErrorCode::none ? std::nullopt : std::optional(e.message)});
    }
  }
  return d;
}

Result<ControllerDecision<wire::ListPartitionReassignmentsResponse>> decide(
    const ControllerContext& c, const wire::ListPartitionReassignmentsRequest& r) {
  ControllerDecision<wire::ListPartitionReassignmentsResponse> d;
  d.response.error_message.reset();
  auto add = [&](const std::string& topic, PartitionId index) {
    const PartitionImage* p = c.image.partition({topic, index});
    if (!p || !p->reassigning()) return;
    auto& topics = d.response.topics;
    if (topics.empty() || topics.back().name != topic) topics.push_back({topic, {}});
    topics.back().partitions.push_back(
        {index, p->replicas, without(p->adding_replicas, p->removing_replicas), p->removing_replicas});
  };
  if (r.topics) {
    for (const auto& topic : *r.topics)
      for (PartitionId index : topic.partition_indexes) add(topic.name, index);
  } else {
    for (const auto& [name, topic] : c.image.topics)
      for (size_t i = 0; i < topic->partitions.size(); ++i) add(name, static_cast<PartitionId>(i));
  }
  return d;
}

}  // namespace weir::replication
