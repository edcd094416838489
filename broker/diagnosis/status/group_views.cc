#include "broker/diagnosis/status/group_views.h"

#include <algorithm>
#include <span>

#include "base/service/flink_clients.h"
#include "broker/diagnosis/health/read_progress.h"
#include "replication/metadata/share_version.h"
#include "replication/partition/fetch_positions.h"

namespace weir::broker {
namespace {

using ShareOffsets = std::vector<const NodeState::ShareOffset*>;

struct GroupPosition {
  std::optional<Offset> committed;
  WallMillis committed_ms = 0;
  int64_t complete = 0;  // records after the commit that a share group is done with
  const NodeState::GroupState::Member* member = nullptr;
};

/// A fetch names no group, so it is matched by its client id. Among several, the one that is furthest counts.
void add_fetches(const ClusterSnapshot& cluster, const replication::PartitionImage& placed,
                 const NodeState::GroupState& group, const GroupPosition& at, service::GroupOffsetView& o) {
  const replication::ClientKey member = at.member ? replication::client_key(at.member->client_id) : 0;
  const std::span<const int32_t> clients = at.member ? std::span(&member, 1) : std::span(group.committers);
  // A new coordinator knows no committers until their next commit. Spark's only member leaves the reading to others.
  const bool awaits_committers = group.generation == 0 && group.committers.empty() && group.departures.empty() &&
                                 cluster.time_ms - group.committed_ms < health::ReadProgress::kCheckpointDueMs;
  const bool of_anybody = awaits_committers || group.group_id.starts_with("spark-kafka-");
  for (const BrokerId node : placed.replicas) {
    const ReplicaFigures* replica = cluster.replica(o.topic, o.partition, node);
    if (!replica) continue;
    for (const NodeState::PartitionState::Reader& r : replica->readers) {
      if (r.next <= o.fetched || (!of_anybody && std::ranges::count(clients, r.client) == 0)) continue;
      o.fetched = r.next;
      o.fetched_from = of_anybody ? r.next : r.first;
    }
  }
}

void add_group_offsets(const ClusterSnapshot& cluster, const NodeState::GroupState& group, const std::string& name,
                       std::map<PartitionId, GroupPosition>& positions, service::GroupView& out) {
  const replication::TopicImage* topic = cluster.image->topic(name);
  const auto partitions = static_cast<PartitionId>(topic ? topic->partitions.size() : 0);
  const bool copied = !cluster.image->copy_mark(name).empty();
  // The other partitions of the topic, or the total would seem complete.
  for (PartitionId p = 0; p < partitions; ++p) positions.try_emplace(p);
  for (const auto& [p, at] : positions) {
    service::GroupOffsetView& o = out.offsets.emplace_back();
    o.topic = name;
    o.partition = p;
    o.copied = copied;
    if (at.member) o.member_id = at.member->member_id;
    o.committed = at.committed;
    o.committed_ms = at.committed_ms;
    const BrokerId leader = p >= 0 && p < partitions ? topic->partitions[static_cast<size_t>(p)].leader : kNoBroker;
    if (const auto* led = cluster.led(name, p, leader); led && led->high_watermark != kNoOffset) {
      o.log_start = led->log_start;
      o.log_end = led->high_watermark;
      o.last_stable = ClusterSnapshot::last_stable(*led);
      o.fetches_known = led->knows_readers;
      o.retention_ms = led->retention_ms;
      // Flink's results count only once it commits.
      if (group.type != "share" && !service::is_of_handover(group.group_id))
        add_fetches(cluster, topic->partitions[static_cast<size_t>(p)], group, at, o);
    }
    if (o.log_end && o.committed) {
      const Offset next = std::max(*o.committed, *o.log_start);  // deleted records do not wait
      o.lag = std::max<int64_t>(0, *o.log_end - next - at.complete);
      out.lag = out.lag.value_or(0) + *o.lag;
    } else if (o.log_end) {
      out.uncommitted_records += *o.log_end - *o.log_start;
    }
    out.lag_partial |= !o.log_end || out.uncommitted_records > 0;
  }
}

/// None for a kind that only a later release knows.
std::optional<service::BacklogView> backlog_view(const NodeState::Backlog& b) {
  service::BacklogView out{{}, b.since_ms, b.age_ms, {}, b.times, b.records, b.partitions};
  if (!parse_name(b.kind, out.kind)) return std::nullopt;
  parse_name(b.cause, out.cause);
  for (const auto& at : b.places) out.places.push_back({at.topic, at.partition, at.offset});
  return out;
}

service::GroupView group_view(const ClusterSnapshot& cluster, const NodeState& coordinator,
                              const NodeState::GroupState& g, const ShareOffsets& shares) {
  service::GroupView out{.group_id = g.group_id,
                         .type = g.type,
                         .state = g.state,
                         .protocol = g.protocol,
                         .coordinator = coordinator.node_id,
                         .generation = g.generation,
                         .rebalance_reason = g.rebalance_reason,
                         .rebalances = g.rebalances,
                         .rounds = g.rounds,
                         .has_committers = !g.committers.empty()};
  for (const auto& d : g.departures)
    out.departure = {d.time_ms, d.timed_out, d.reason, d.others_stayed, d.poll_interval_ms};
  if (!g.rebalance_reason.empty()) out.rebalance_ms = g.rebalance_ms;
  if (g.committed_ms > 0) out.committed_ms = g.committed_ms;
  if (g.type == "share") out.dead_letter_topic = replication::dead_letter_topic(*cluster.image, g.group_id);
  for (const auto& b : std::ranges::equal_range(coordinator.backlogs, g.group_id, {}, &NodeState::Backlog::group_id))
    out.backlog = backlog_view(b);
  std::map<std::string, std::map<PartitionId, GroupPosition>> topics;
  for (const auto& o : g.offsets) topics[o.topic][o.partition] = {o.committed, o.committed_ms};
  for (const NodeState::ShareOffset* share : shares) {
    topics[share->topic][share->partition] = {share->start_offset, 0, share->complete};
    out.committed_ms = std::max(out.committed_ms.value_or(0), share->written_ms);
  }
  for (const auto& m : g.members) {
    out.members.push_back(
        {m.member_id, m.client_id, m.client_host, m.instance_id, static_cast<int32_t>(m.assigned.size())});
    for (const auto& a : m.assigned) topics[a.topic][a.partition].member = &m;
  }
  out.offsets.reserve(g.offsets.size());
  for (auto& [name, positions] : topics) add_group_offsets(cluster, g, name, positions, out);
  return out;
}

}  // namespace

service::GroupsView groups_view(const ClusterSnapshot& cluster) {
  std::map<std::string_view, ShareOffsets> shares;
  for (const auto& [node, heard] : cluster.nodes)
    for (const auto& [id, part] : heard.lists->parts)
      for (const auto& offset : part->share_offsets) shares[offset.group_id].push_back(&offset);
  service::GroupsView view{.time_ms = cluster.time_ms};
  for (const auto& [node, heard] : cluster.nodes)
    for (const auto& [id, part] : heard.lists->parts)
      for (const auto& g : part->groups)
        view.groups.push_back(group_view(cluster, *heard.state, g, shares[g.group_id]));
  return view;
}

}  // namespace weir::broker
