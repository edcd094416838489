#include "broker/status/cluster_views.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "base/util/own_topics.h"
#include "broker/context/topic_settings.h"

namespace weir::broker {
namespace {

/// A transaction that began this much after a partition was held is not the one that holds it.
constexpr int64_t kClockSkewMs = 2000;

/// A negative figure is unknown.
template <class T>
std::optional<T> if_known(T figure) {
  return figure >= 0 ? std::optional(figure) : std::nullopt;
}

void add_own_figures(service::NodeView& n, const NodeState& state, const replication::MetadataImage& image) {
  if (!state.http_url.empty()) n.http = state.http_url;
  n.rss_bytes = state.rss_bytes;
  n.cpu_ratio = if_known(state.cpu_ratio);
  n.io_backend = state.io_backend;
  n.version = state.version;
  n.uptime_ms = state.uptime_ms;
  n.connections = state.connections;
  n.disk_used_bytes = state.disk_used_bytes;
  n.disk_free_bytes = if_known(state.disk_free_bytes);
  n.disk_total_bytes = if_known(state.disk_total_bytes);
  n.requests_rate = if_known(state.requests_rate);
  n.produce_p99_ms = if_known(static_cast<double>(state.produce_p99_us) / 1000);
  n.sync_p99_ms = if_known(static_cast<double>(state.sync_p99_us) / 1000);
  if (!state.storage_problem.empty()) n.storage_problem = state.storage_problem;
  n.safe_mode = state.safe_mode;
  n.damaged_replicas = n.sole_damaged = 0;
  for (const auto& p : state.partitions) {
    *n.damaged_replicas += p.damaged;
    if (const auto* known = p.damaged ? image.partition({p.topic, p.partition}) : nullptr)
      *n.sole_damaged += known->isr == std::vector<BrokerId>{n.id};
    if (p.bytes_out_rate >= 0) n.bytes_out_rate = n.bytes_out_rate.value_or(0) + p.bytes_out_rate;
    if (p.leads && p.bytes_in_rate >= 0) n.bytes_in_rate = n.bytes_in_rate.value_or(0) + p.bytes_in_rate;
  }
}

service::MoveView move_of(const service::PartitionView& p, const replication::PartitionImage& image) {
  service::MoveView move;
  for (const BrokerId id : image.replicas) {
    if (std::ranges::count(image.adding_replicas, id) == 0) move.from.push_back(id);
    if (std::ranges::count(image.removing_replicas, id) == 0) move.to.push_back(id);
  }
  if (!p.log_end) return move;
  const auto records = static_cast<double>(std::max<int64_t>(1, *p.log_end - *p.log_start));
  move.progress = 1, move.bytes_left = 0;
  for (const service::ReplicaView& r : p.replica_states) {
    if (r.in_sync || std::ranges::count(image.adding_replicas, r.broker) == 0) continue;
    const double copied = std::clamp(static_cast<double>(r.log_end.value_or(0) - *p.log_start) / records, 0.0, 1.0);
    move.progress = std::min(*move.progress, copied);
    *move.bytes_left += static_cast<int64_t>((1 - copied) * static_cast<double>(*p.size_bytes));
  }
  return move;
}

}  // namespace

void ClusterViews::on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta&) {
  if (image->controller != kNoBroker)
    leaderless_since_.reset();
  else if (!leaderless_since_)
    leaderless_since_ = node_.runtime.now();
}

service::ClusterView ClusterViews::cluster() {
  service::ClusterView v{
      node_.image().cluster_id, node_.node_id(), node_.runtime.wall_now(), nodes(), quorum(), topics(), {}, {}};
  for (const auto& [name, topic] : node_.image().topics)
    for (size_t i = 0; i < topic->partitions.size(); ++i)
      v.partitions.push_back(partition({name, static_cast<PartitionId>(i)}, topic->partitions[i]));
  name_transactions(v.partitions);
  return v;
}

std::vector<service::NodeView> ClusterViews::nodes() const {
  const replication::MetadataImage& image = node_.image();
  std::map<BrokerId, std::pair<int32_t, int32_t>> placed;  // leaders, replicas
  for (const auto& [name, topic] : image.topics) {
    for (const auto& p : topic->partitions) {
      ++placed[p.leader].first;
      for (const BrokerId id : p.replicas) ++placed[id].second;
    }
  }
  replication::ClusterVersion version = node_.quorum.cluster_version();
  std::vector<service::NodeView> out;
  for (auto& [id, n] : states_.known_nodes()) {
    n.controller = image.controller == id;
    n.weir_version = version.nodes[id];
    n.outdated = n.alive && n.weir_version == kFirstLevel;
    n.leaders = placed[id].first;
    n.replicas = placed[id].second;
    if (const auto heard = states_.all().find(id); heard != states_.all().end() && n.alive) {
      add_own_figures(n, heard->second.state, image);
      n.clock_ahead_ms = heard->second.clock_ahead_ms;
    }
    out.push_back(std::move(n));
  }
  return out;
}

service::QuorumView ClusterViews::quorum() const {
  const replication::QuorumView q = node_.quorum.view();
  service::QuorumView out{.leader = if_known(q.leader), .epoch = q.epoch, .high_watermark = q.high_watermark};
  out.weir_version = node_.quorum.cluster_version().level();
  if (leaderless_since_) out.leaderless_ms = (node_.runtime.now() - *leaderless_since_).count() / 1'000'000;
  // Every node knows the voters, but only the quorum's leader knows how far they are.
  for (const auto& r : q.replicas) out.voters.push_back({.id = r.id, .observer = !r.voter});
  if (const auto heard = states_.all().find(q.leader);
      heard != states_.all().end() && !heard->second.state.quorum.empty()) {
    out.voters.clear();
    for (const auto& r : heard->second.state.quorum) {
      auto& voter = out.voters.emplace_back(service::QuorumVoterView{.id = r.id, .observer = !r.voter});
      if (r.log_end != kNoOffset) voter.log_end_offset = r.log_end, voter.lag = r.lag;
      if (r.caught_up_ago_ms >= 0) voter.last_caught_up_ms = node_.runtime.wall_now() - r.caught_up_ago_ms;
    }
  }
  for (service::QuorumVoterView& voter : out.voters) {
    const auto problem = std::ranges::find(q.voter_problems, voter.id, &replication::VoterProblem::id);
    if (!voter.observer && problem != q.voter_problems.end()) voter.problem = problem->text;
  }
  return out;
}

const std::vector<service::TopicView>& ClusterViews::topics() {
  const replication::ImagePtr& image = node_.replicas.image();
  if (topics_of_ == image) return topics_;
  topics_of_ = image;
  topics_.clear();
  for (const auto& [name, topic] : image->topics) {
    service::TopicView& t = topics_.emplace_back();
    t.name = name;
    t.topic_id = topic->id.to_string();
    t.internal = is_unlisted_topic(name);
    t.partitions = static_cast<int32_t>(topic->partitions.size());
    if (const auto& all = topic->partitions; !all.empty())
      t.replication_factor = static_cast<int32_t>(all[0].replicas.size() - all[0].adding_replicas.size());
    const config::TopicConfig c = config::make_topic_config(layers_of_topic(*image, node_.config, name));
    t.retention_ms = c.retention_ms;
    t.retention_bytes = c.retention_bytes;
    t.cleanup_policy = fmt::format("{}", fmt::join(c.cleanup_policy, ","));
    t.flush_policy = flush_policy(c) == log::FlushPolicy::os ? "os" : "ack";
    t.min_insync_replicas = c.min_insync_replicas;
  }
  return topics_;
}

service::PartitionView ClusterViews::partition(const TopicPartition& tp,
                                               const replication::PartitionImage& image) const {
  service::PartitionView out{.topic = tp.topic,
                             .partition = tp.partition,
                             .leader = if_known(image.leader),
                             .leader_epoch = image.leader_epoch,
                             .replicas = image.replicas,
                             .isr = image.isr};
  const NodeState::PartitionState* leader = states_.led(tp);
  if (leader) {
    out.log_start = leader->log_start;
    out.high_watermark = if_known(leader->high_watermark);
    out.last_stable = states_.last_stable(tp);
    out.log_end = leader->log_end;
    out.size_bytes = leader->size_bytes;
    out.bytes_in_rate = if_known(leader->bytes_in_rate);
    out.bytes_out_rate = if_known(leader->bytes_out_rate);
    out.records_in_rate = if_known(leader->records_in_rate);
    for (const auto& t : leader->transactions)
      out.transactions.push_back(
          {t.producer_id, t.first_offset, t.seen_ms > 0 ? t.seen_ms : node_.runtime.wall_now(), {}});
  }
  for (const BrokerId id : image.replicas) {
    service::ReplicaView& r = out.replica_states.emplace_back(
        service::ReplicaView{.broker = id, .in_sync = image.in_sync(id)});
    if (const auto* own = states_.replica(tp, id)) {
      r.log_end = id == image.leader ? own->log_end : own->durable;
      r.damaged = own->damaged;
    }
    if (!leader) continue;
    for (const auto& told : leader->replicas) {
      if (told.broker != id || id == image.leader || told.durable_end == kNoOffset) continue;
      r.log_end = told.durable_end;  // this is what the high watermark depends on
      r.lag_ms = if_known(told.caught_up_ago_ms);
    }
    if (r.log_end) r.lag = std::max<int64_t>(0, leader->log_end - *r.log_end);
  }
  if (image.reassigning()) out.move = move_of(out, image);
  return out;
}

/// A partition knows only the producer. Its coordinator knows the transactional id, and when the transaction began.
void ClusterViews::name_transactions(std::vector<service::PartitionView>& partitions) const {
  std::map<int64_t, const NodeState::Transaction*> by_producer;
  for (const auto& [id, heard] : states_.all())
    for (const auto& t : heard.state.transactions) by_producer[t.producer_id] = &t;
  for (service::PartitionView& p : partitions) {
    for (service::OpenTransactionView& open : p.transactions) {
      const auto known = by_producer.find(open.producer_id);
      if (known == by_producer.end() || known->second->started_ms > open.since_ms + kClockSkewMs) continue;
      open.transactional_id = known->second->transactional_id;
      open.since_ms = known->second->started_ms;
    }
  }
}

service::GroupsView ClusterViews::groups() const {
  std::map<std::string_view, std::vector<const NodeState::ShareOffset*>> shares;
  for (const auto& [id, heard] : states_.all())
    for (const auto& offset : heard.state.share_offsets) shares[offset.group_id].push_back(&offset);
  service::GroupsView v{.time_ms = node_.runtime.wall_now()};
  for (const auto& [id, heard] : states_.all())
    for (const auto& g : heard.state.groups) v.groups.emplace_back(group(g, shares[g.group_id])).coordinator = id;
  return v;
}

service::GroupView ClusterViews::group(const NodeState::GroupState& g,
                                       const std::vector<const NodeState::ShareOffset*>& shares) const {
  service::GroupView out{.group_id = g.group_id,
                         .type = g.type,
                         .state = g.state,
                         .protocol = g.protocol,
                         .generation = g.generation,
                         .rebalance_reason = g.rebalance_reason};
  if (!g.rebalance_reason.empty()) out.rebalance_ms = g.rebalance_ms;
  if (g.committed_ms > 0) out.committed_ms = g.committed_ms;
  // A later release may know more kinds.
  for (const char* kind : {"behind", "catching_up", "stopped", "idle", "ahead"})
    if (g.backlog == kind) out.backlog = {g.backlog, g.backlog_since_ms, g.backlog_age_ms};
  std::map<TopicPartition, service::GroupOffsetView> offsets;
  std::map<TopicPartition, int64_t> complete;
  for (const auto& m : g.members) {
    out.members.push_back(
        {m.member_id, m.client_id, m.client_host, m.instance_id, static_cast<int32_t>(m.assigned.size())});
    for (const auto& a : m.assigned) offsets[{a.topic, a.partition}].member_id = m.member_id;
  }
  for (const auto& committed : g.offsets)
    offsets[{committed.topic, committed.partition}].committed = committed.committed;
  for (const NodeState::ShareOffset* share : shares) {
    offsets[{share->topic, share->partition}].committed = share->start_offset;
    complete[{share->topic, share->partition}] = share->complete;
    out.committed_ms = std::max(out.committed_ms.value_or(0), share->written_ms);
  }
  // The other partitions of its topics, or the total would seem complete.
  std::set<std::string> names;
  for (const auto& [tp, o] : offsets) names.insert(tp.topic);
  for (const std::string& name : names)
    if (const auto* topic = node_.image().topic(name))
      for (size_t i = 0; i < topic->partitions.size(); ++i) offsets.try_emplace({name, static_cast<PartitionId>(i)});

  for (auto& [tp, o] : offsets) {
    o.topic = tp.topic;
    o.partition = tp.partition;
    if (const auto* leader = states_.led(tp); leader && leader->high_watermark != kNoOffset)
      o.log_start = leader->log_start, o.log_end = leader->high_watermark, o.last_stable = states_.last_stable(tp);
    if (o.log_end && o.committed) {
      const Offset next = std::max(*o.committed, *o.log_start);  // deleted records do not wait
      o.lag = std::max<int64_t>(0, *o.log_end - next - (shares.empty() ? 0 : complete[tp]));
      out.lag = out.lag.value_or(0) + *o.lag;
    } else if (o.log_end) {
      out.uncommitted_records += *o.log_end - *o.log_start;
    }
    out.lag_partial |= !o.log_end || out.uncommitted_records > 0;
    out.offsets.push_back(std::move(o));
  }
  return out;
}

}  // namespace weir::broker
