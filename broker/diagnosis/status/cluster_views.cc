#include "broker/diagnosis/status/cluster_views.h"

#include <algorithm>
#include <set>

#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/limits.h"
#include "broker/diagnosis/status/load_watch.h"

namespace weir::broker {
namespace {

/// A transaction that began this much after a partition was held is not the one that holds it.
constexpr int64_t kClockSkewMs = 2000;

/// A negative figure is unknown.
template <class T>
std::optional<T> if_known(T figure) {
  return figure >= 0 ? std::optional(figure) : std::nullopt;
}

void add_own_figures(service::NodeView& n, const HeardNode& heard, const replication::MetadataImage& image) {
  const NodeState& state = *heard.state;
  n.clock_ahead_ms = heard.clock_ahead_ms;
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
  for (const NodeState::Latency& l : state.latencies)
    n.latencies.push_back({static_cast<service::LatencyView::Of>(l.of), l.peer, if_known(l.high_ms), l.usual_ms});
  n.unreachable = state.unreachable;
  if (!service::is_silent(n)) n.load = load_in(state);
  n.damaged_replicas = n.sole_damaged = 0;
  if (heard.lists->replicas.size() > 0) n.bytes_out_rate = 0;
  if (n.leaders > 0) n.bytes_in_rate = 0;
  heard.lists->replicas.each_notable([&](const ReplicaFigures& p) {
    *n.damaged_replicas += p.damaged;
    if (const auto* known = p.damaged ? image.partition({p.topic, p.partition}) : nullptr)
      *n.sole_damaged += known->isr == std::vector<BrokerId>{n.id};
    if (p.bytes_out_rate >= 0) n.bytes_out_rate = n.bytes_out_rate.value_or(0) + p.bytes_out_rate;
    if (p.leads && p.bytes_in_rate >= 0) n.bytes_in_rate = n.bytes_in_rate.value_or(0) + p.bytes_in_rate;
  });
}

service::MoveView move_of(const service::PartitionView& p, const replication::PartitionImage& image) {
  service::MoveView move;
  for (const BrokerId id : image.replicas) {
    if (std::ranges::count(image.adding_replicas, id) == 0) move.from.push_back(id);
    if (std::ranges::count(image.removing_replicas, id) == 0) move.to.push_back(id);
  }
  if (!p.log_end) return move;
  // A new replica copies only what the leader has on its disk.
  const Offset start = p.tier ? p.tier->local_start.value_or(*p.log_start) : *p.log_start;
  const auto records = static_cast<double>(std::max<int64_t>(1, *p.log_end - start));
  move.progress = 1;
  move.bytes_left = 0;
  for (const service::ReplicaView& r : p.replica_states) {
    if (r.in_sync || std::ranges::count(image.adding_replicas, r.broker) == 0) continue;
    const double copied = std::clamp(static_cast<double>(r.log_end.value_or(0) - start) / records, 0.0, 1.0);
    move.progress = std::min(*move.progress, copied);
    *move.bytes_left += static_cast<int64_t>((1 - copied) * static_cast<double>(*p.size_bytes));
  }
  return move;
}

service::PartitionView partition_view(const ClusterSnapshot& cluster, const TopicPartition& tp, const Uuid& topic_id,
                                      const replication::PartitionImage& image) {
  service::PartitionView out{.topic = tp.topic,
                             .partition = tp.partition,
                             .leader = if_known(image.leader),
                             .leader_epoch = image.leader_epoch,
                             .replicas = image.replicas,
                             .isr = image.isr};
  const ReplicaFigures* leader = cluster.led(tp.topic, tp.partition, image.leader);
  if (leader) {
    out.log_start = leader->log_start;
    out.high_watermark = if_known(leader->high_watermark);
    out.last_stable = ClusterSnapshot::last_stable(*leader);
    out.log_end = leader->log_end;
    out.size_bytes = leader->size_bytes;
    out.bytes_in_rate = if_known(leader->bytes_in_rate);
    out.bytes_out_rate = if_known(leader->bytes_out_rate);
    out.records_in_rate = if_known(leader->records_in_rate);
    for (const auto& t : leader->transactions)
      out.transactions.push_back(
          {t.producer_id, t.first_offset, t.seen_ms > 0 ? t.seen_ms : cluster.time_ms, {}, t.wrote_ms, t.usual_ms});
  }
  if (const replication::TierPtr tier = cluster.image->tier({topic_id, tp.partition})) {
    out.tier = {.end = tier->end,
                .size_bytes = tier->end_position - tier->start_position,
                .local_start = leader ? if_known(leader->local_start) : std::nullopt,
                .copy_lag_bytes = leader ? if_known(leader->copy_lag_bytes) : std::nullopt};
  }
  out.replica_states.reserve(image.replicas.size());
  for (const BrokerId id : image.replicas) {
    service::ReplicaView& r = out.replica_states.emplace_back(
        service::ReplicaView{.broker = id, .in_sync = image.in_sync(id)});
    if (const auto* own = cluster.replica(tp.topic, tp.partition, id)) {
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
void name_transactions(const ClusterSnapshot& cluster, std::vector<service::PartitionView>& partitions) {
  std::map<int64_t, const NodeState::Transaction*> by_producer;
  for (const auto& [id, heard] : cluster.nodes)
    for (const auto& t : heard.state->transactions) by_producer[t.producer_id] = &t;
  for (service::PartitionView& p : partitions) {
    for (service::OpenTransactionView& open : p.transactions) {
      const auto known = by_producer.find(open.producer_id);
      if (known == by_producer.end() || known->second->started_ms > open.since_ms + kClockSkewMs) continue;
      open.transactional_id = known->second->transactional_id;
      open.since_ms = known->second->started_ms;
    }
  }
}

}  // namespace

void ClusterViews::on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta&) {
  if (image->controller != kNoBroker)
    leaderless_since_.reset();
  else if (!leaderless_since_)
    leaderless_since_ = node_.runtime.now();
}

service::ClusterView ClusterViews::outline(const ClusterSnapshot& cluster) const {
  service::ClusterView v{cluster.image->cluster_id, cluster.self, cluster.time_ms, {}, quorum(cluster), {}, {}, {}};
  replication::ClusterVersion version = node_.quorum.cluster_version();
  for (auto& [id, n] : states_.known_nodes()) {
    n.controller = cluster.image->controller == id;
    n.weir_version = version.nodes[id];
    n.holds_level = version.holders.contains(id);
    v.nodes.push_back(std::move(n));
  }
  return v;
}

service::QuorumView ClusterViews::quorum(const ClusterSnapshot& cluster) const {
  const replication::QuorumView q = node_.quorum.view();
  service::QuorumView out{.leader = if_known(q.leader), .epoch = q.epoch, .high_watermark = q.high_watermark};
  out.weir_version = node_.quorum.cluster_version().finalized;
  if (leaderless_since_) out.leaderless_ms = (node_.runtime.now() - *leaderless_since_).count() / 1'000'000;
  // Every node knows the voters, but only the quorum's leader knows how far they are.
  for (const auto& r : q.replicas) out.voters.push_back({.id = r.id, .observer = !r.voter});
  if (const auto heard = cluster.nodes.find(q.leader);
      heard != cluster.nodes.end() && !heard->second.state->quorum.empty()) {
    out.voters.clear();
    for (const auto& r : heard->second.state->quorum) {
      auto& voter = out.voters.emplace_back(service::QuorumVoterView{.id = r.id, .observer = !r.voter});
      if (r.log_end != kNoOffset) {
        voter.log_end_offset = r.log_end;
        voter.lag = r.lag;
      }
      if (r.caught_up_ago_ms >= 0) voter.last_caught_up_ms = node_.runtime.wall_now() - r.caught_up_ago_ms;
    }
  }
  for (service::QuorumVoterView& voter : out.voters) {
    const auto problem = std::ranges::find(q.voter_problems, voter.id, &replication::VoterProblem::id);
    if (!voter.observer && problem != q.voter_problems.end()) voter.problem = problem->text;
  }
  return out;
}

void ClusterViews::fill(service::ClusterView& view, const ClusterSnapshot& cluster, Partitions wanted) {
  const ImageSummary& placed = summary(cluster.image);
  view.topics = placed.topics;
  for (service::NodeView& n : view.nodes) {
    const ImageSummary::Load load = placed.load_of(n.id);
    n.leaders = load.leaders;
    n.replicas = load.replicas;
    if (const auto heard = cluster.nodes.find(n.id); heard != cluster.nodes.end() && n.alive)
      add_own_figures(n, heard->second, *cluster.image);
  }
  health::name_limits(view.nodes);
  const auto add = [&](const replication::TopicImage& topic) {
    TopicPartition tp{topic.name, 0};
    for (const auto& p : topic.partitions) {
      view.partitions.push_back(partition_view(cluster, tp, topic.id, p));
      ++tp.partition;
    }
  };
  if (wanted == Partitions::all || std::ranges::any_of(view.nodes, service::is_silent)) {
    view.partitions.reserve(placed.partitions);
    for (const auto& [name, topic] : cluster.image->topics) add(*topic);
  } else {
    std::set<std::string> names = placed.unsettled;
    for (const auto& [id, heard] : cluster.nodes)
      heard.lists->replicas.each_notable([&](const ReplicaFigures& r) { names.insert(r.topic); });
    for (const std::string& name : names)
      if (const auto* topic = cluster.image->topic(name)) add(*topic);
  }
  name_transactions(cluster, view.partitions);
}

const ImageSummary& ClusterViews::summary(const replication::ImagePtr& image) {
  if (std::exchange(summary_of_, image) != image) summary_ = summary_of_image(*image, node_.config);
  return summary_;
}

}  // namespace weir::broker
