#include "broker/status/node_status.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/diag.h"
#include "base/util/version.h"
#include "broker/group/group_coordinator.h"
#include "broker/log_dir.h"
#include "broker/status/node_metrics.h"
#include "broker/status/process_usage.h"
#include "broker/topic_settings.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kGatherTimeout = std::chrono::milliseconds(400);
constexpr Duration kFirstGatherTimeout = std::chrono::milliseconds(1500);  // no earlier state can replace a late one
constexpr Duration kStateKept = std::chrono::seconds(3);

}  // namespace

NodeStatus::NodeStatus(io::Runtime& runtime, Node& node, const service::ServiceList& services, bool safe_mode)
    : runtime_(runtime),
      node_(node),
      services_(services),
      safe_mode_(safe_mode),
      started_(runtime.now()),
      lag_times_(node.services()) {
  node_.services().quorum.add_listener(*this);
  node_.services().node_view = [this] { return local_state(); };
}

service::JobsView NodeStatus::jobs_view() {
  service::JobsView view{.time_ms = runtime_.wall_now()};
  for (service::Service* service : services_) service->add_jobs(view);
  return view;
}

void NodeStatus::set_series_sink(std::shared_ptr<service::SeriesSink> sink) {
  runtime_.post([this, sink = std::move(sink)] {
    for (service::Service* service : services_) service->set_series_sink(sink);
  });
}

void NodeStatus::poll_cluster(service::ViewCallback<service::ClusterView> done) {
  runtime_.post([this, done = std::move(done)] {
    gather([this, done] {
      done(std::shared_ptr<const service::ClusterView>(std::make_shared<service::ClusterView>(cluster_view())));
    });
  });
}

void NodeStatus::poll_groups(service::ViewCallback<service::GroupsView> done) {
  runtime_.post([this, done = std::move(done)] {
    look_at_groups(
        [done](service::GroupsView view) { done(std::make_shared<const service::GroupsView>(std::move(view))); });
  });
}

void NodeStatus::look_at_groups(std::function<void(service::GroupsView)> done) {
  gather([this, done = std::move(done)] {
    std::map<TopicPartition, Offset> log_starts;
    for (const auto& [id, heard] : states_) {
      for (const auto& p : heard.state.partitions) {
        if (p.leads) log_starts[{p.topic, p.partition}] = p.log_start;
      }
    }
    lag_times_.fill(groups_view(), std::move(log_starts), done);
  });
}

void NodeStatus::poll_jobs(service::ViewCallback<service::JobsView> done) {
  runtime_.post([this, done = std::move(done)] {
    done(std::shared_ptr<const service::JobsView>(std::make_shared<service::JobsView>(jobs_view())));
  });
}

void NodeStatus::metrics(std::function<void(std::string)> done) {
  runtime_.post([this, done = std::move(done)] {
    auto page = [this, done](const service::GroupsView& groups) {
      metrics::Exposition out = node_metrics(node_, groups, jobs_view(), started_);
      out.add(metrics::Metric::safe_mode, int64_t{safe_mode_});
      for (service::Service* service : services_) service->add_metrics(out);
      done(out.text());
    };
    // Only the lag of groups depends on what other nodes know.
    node_.services().groups.view().empty() ? page({}) : look_at_groups(page);
  });
}

void NodeStatus::on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta&) {
  if (image->controller != kNoBroker)
    leaderless_since_.reset();
  else if (!leaderless_since_)
    leaderless_since_ = runtime_.now();
}

NodeStatus::NodeState NodeStatus::local_state() {
  broker::Services& s = node_.services();
  MonoTime now = runtime_.now();
  if (int64_t now_ms = now.ns / 1'000'000; counters_.is_due(now_ms)) {
    Counters look{cpu_seconds(), node_.requests(), {}};
    for (auto* p : s.replicas.all())
      look.partitions[p->tp()] = {p->log_end_offset(), p->log().size_bytes(), p->bytes_out()};
    counters_.add(std::move(look), now_ms);
  }
  double span = counters_.seconds();
  const Counters &before = counters_.before(), &latest = counters_.now();
  NodeState v;
  v.node_id = s.node_id();
  v.rss_bytes = resident_bytes();
  v.uptime_ms = (now - started_).count() / 1'000'000;
  v.connections = static_cast<int32_t>(node_.connection_count());
  v.io_backend = std::string(runtime_.backend());
  v.version = kVersion;
  v.http_url = http_url_;
  v.storage_problem = broker::storage_problem_name(node_.storage_problem());
  if (span > 0) {
    v.cpu_ratio = (latest.cpu_s - before.cpu_s) / span;
    v.requests_rate = static_cast<double>(latest.requests - before.requests) / span;
  }
  v.produce_p99_us = s.produce_latency.quantile_us(0.99, now);
  v.sync_p99_us = s.logs.journal_write_latency().quantile_us(0.99, now);
  if (std::string dir = broker::log_dir_of(s.config); !dir.empty()) {
    if (const auto space = runtime_.disk().space(dir)) {
      v.disk_total_bytes = static_cast<int64_t>(space->total_bytes);
      v.disk_free_bytes = static_cast<int64_t>(space->free_bytes);
    }
  }
  for (auto* log : s.logs.all()) v.disk_used_bytes += static_cast<int64_t>(log->size_bytes());
  for (auto* partition : s.replicas.all()) {
    replication::PartitionView pv = partition->view(now);
    auto& out = v.partitions.emplace_back();
    out.topic = partition->tp().topic;
    out.partition = partition->tp().partition;
    out.leads = pv.leads;
    out.damaged = pv.damaged;
    out.damages = pv.damages;
    out.leader_epoch = pv.leader_epoch;
    out.log_start = pv.log_start;
    out.high_watermark = partition->high_watermark_known() ? pv.high_watermark : kNoOffset;
    out.durable = pv.durable;
    out.log_end = pv.log_end;
    out.size_bytes = static_cast<int64_t>(partition->log().size_bytes());
    auto was = before.partitions.find(partition->tp()), is = latest.partitions.find(partition->tp());
    if (span > 0 && is != latest.partitions.end()) {
      // A partition that the earlier sample lacks was empty then.
      PartitionCounters from = was == before.partitions.end() ? PartitionCounters{} : was->second;
      auto rate = [span](auto now, auto then) { return now > then ? static_cast<double>(now - then) / span : 0; };
      out.records_in_rate = rate(is->second.log_end, from.log_end);
      out.bytes_in_rate = rate(is->second.bytes, from.bytes);
      out.bytes_out_rate = rate(is->second.bytes_out, from.bytes_out);
    }
    for (const auto& r : pv.replicas)
      out.replicas.push_back({r.broker, r.durable_end, r.caught_up_ago.count() / 1'000'000});
  }
  replication::QuorumView q = s.quorum.view();
  v.starting = !node_.ready();
  v.safe_mode = safe_mode_;
  v.leaderless = q.leader == kNoBroker;
  for (const auto& problem : q.voter_problems) v.voter_problems.push_back({problem.id, problem.kind, problem.text});
  if (q.leader == v.node_id) {
    for (const auto& r : q.replicas) {
      int64_t ago = r.last_caught_up_ago >= Duration{0} ? r.last_caught_up_ago.count() / 1'000'000 : -1;
      v.quorum.push_back({r.id, r.voter, r.log_end, r.lag, ago});
    }
  }
  for (const broker::GroupView& g : s.groups.view()) {
    auto& out = v.groups.emplace_back();
    out.group_id = g.id;
    out.state = g.state;
    out.type = g.type;
    out.rebalance_reason = g.last_rebalance.reason;
    out.rebalance_ms = g.last_rebalance.at;
    out.protocol = g.protocol;
    out.generation = g.generation;
    for (const auto& m : g.members) {
      auto& member = out.members.emplace_back();
      member.member_id = m.id;
      member.client_id = m.client_id;
      member.client_host = m.host;
      member.instance_id = m.instance_id;
      for (const auto& tp : m.assigned) member.assigned.push_back({tp.topic, tp.partition});
    }
    for (const auto& [tp, offset] : g.offsets) out.offsets.push_back({tp.topic, tp.partition, offset});
  }
  return v;
}

void NodeStatus::gather(std::function<void()> then) {
  waiting_.push_back(std::move(then));
  if (waiting_.size() > 1) return;  // the responses are on their way
  broker::Services& s = node_.services();
  MonoTime now = runtime_.now();
  bool first = gathered_at_.ns == 0 || now - gathered_at_ > kStateKept;
  gathered_at_ = now;
  states_[s.node_id()] = {local_state(), now};
  const std::map<BrokerId, service::NodeView> nodes = known_nodes();
  std::erase_if(contacts_, [&](const auto& e) { return !nodes.contains(e.first) || !nodes.at(e.first).alive; });
  answers_due_ = 1;
  for (const auto& [id, node] : nodes) {
    if (id == s.node_id() || !node.alive) continue;
    const Contact& contact = contacts_[id];
    if (!contact.asked) ask(id, first || !contact.silent_since, first ? kFirstGatherTimeout : kGatherTimeout);
  }
  gathered();
}

void NodeStatus::ask(BrokerId id, bool wait, Duration timeout) {
  contacts_[id].asked = true;
  if (wait) ++answers_due_;
  replication::call<NodeState>(node_.services().peers, id, replication::Lane::view, wire::WeirNodeViewRequest{}, 0,
                               timeout, [this, id, wait, asked_at = runtime_.now(), timeout](Result<NodeState> state) {
                                 Contact& contact = contacts_[id];
                                 contact.asked = false;
                                 // An address may lead to another node.
                                 if (state && state->error_code == 0 && state->node_id == id) {
                                   contact.silent_since.reset();
                                   states_[id] = {std::move(*state), runtime_.now()};
                                 } else if (!contact.silent_since) {
                                   // Without earlier states, the longer timeout of the first request is added.
                                   contact.silent_since = timeout == kGatherTimeout ? asked_at : asked_at - timeout;
                                 }
                                 if (wait) gathered();
                               });
}

void NodeStatus::gathered() {
  if (--answers_due_ > 0) return;
  MonoTime now = runtime_.now();
  std::erase_if(states_, [&](const auto& e) { return now - e.second.at > kStateKept; });
  for (auto& then : std::exchange(waiting_, {})) then();
}

std::optional<int64_t> NodeStatus::silent_ms(BrokerId id) {
  auto contact = contacts_.find(id);
  if (contact == contacts_.end() || !contact->second.silent_since) return std::nullopt;
  return (runtime_.now() - *contact->second.silent_since).count() / 1'000'000;
}

void NodeStatus::add_partition(service::ClusterView& view, const std::string& topic, size_t index,
                               const replication::PartitionImage& image, const AllSaid& all) {
  service::PartitionView out;
  out.topic = topic;
  out.partition = static_cast<PartitionId>(index);
  if (image.leader != kNoBroker) out.leader = image.leader;
  out.leader_epoch = image.leader_epoch;
  out.replicas = image.replicas;
  out.isr = image.isr;
  static const Said kNothing;
  auto said = all.find({topic, out.partition});
  const Said& known = said == all.end() ? kNothing : said->second;
  auto of = [&known](BrokerId id) {
    auto it = std::find_if(known.begin(), known.end(), [id](const auto& e) { return e.first == id; });
    return it == known.end() ? nullptr : it->second;
  };
  const NodeState::PartitionState* leader = of(image.leader);
  if (leader && !leader->leads) leader = nullptr;
  if (leader) {
    out.log_start = leader->log_start;
    if (leader->high_watermark != kNoOffset) out.high_watermark = leader->high_watermark;
    out.log_end = leader->log_end;
    out.size_bytes = leader->size_bytes;
    if (leader->bytes_in_rate >= 0) out.bytes_in_rate = leader->bytes_in_rate;
    if (leader->bytes_out_rate >= 0) out.bytes_out_rate = leader->bytes_out_rate;
    if (leader->records_in_rate >= 0) out.records_in_rate = leader->records_in_rate;
  }
  for (BrokerId id : image.replicas) {
    service::ReplicaView r;
    r.broker = id;
    r.in_sync = image.in_sync(id);
    if (const auto* p = of(id)) r.log_end = id == image.leader ? p->log_end : p->durable;
    if (leader) {
      for (const auto& told : leader->replicas) {
        if (told.broker != id || id == image.leader || told.durable_end == kNoOffset) continue;
        r.log_end = told.durable_end;  // this is what the high watermark depends on
        if (told.caught_up_ago_ms >= 0) r.lag_ms = told.caught_up_ago_ms;
      }
      if (r.log_end) r.lag = std::max<int64_t>(0, leader->log_end - *r.log_end);
    }
    out.replica_states.push_back(r);
  }
  view.partitions.push_back(std::move(out));
}

const std::vector<service::TopicView>& NodeStatus::topics() {
  const replication::ImagePtr& image = node_.services().replicas.image();
  if (topics_of_ == image) return topics_;
  topics_of_ = image;
  topics_.clear();
  for (const auto& [name, topic] : image->topics) {
    service::TopicView t;
    t.name = name;
    t.topic_id = topic->id.to_string();
    t.internal = name.starts_with("__");
    t.partitions = static_cast<int32_t>(topic->partitions.size());
    t.replication_factor = topic->partitions.empty() ? 0 : static_cast<int32_t>(topic->partitions[0].replicas.size());
    config::TopicConfig c = config::make_topic_config(broker::layers_of_topic(*image, node_.services().config, name));
    t.retention_ms = c.retention_ms;
    t.retention_bytes = c.retention_bytes;
    t.cleanup_policy = fmt::format("{}", fmt::join(c.cleanup_policy, ","));
    t.flush_policy = broker::flush_policy(c) == log::FlushPolicy::os ? "os" : "ack";
    t.min_insync_replicas = c.min_insync_replicas;
    topics_.push_back(std::move(t));
  }
  return topics_;
}

std::map<BrokerId, service::NodeView> NodeStatus::known_nodes() {
  broker::Services& s = node_.services();
  std::map<BrokerId, service::NodeView> nodes;
  for (const auto& [id, broker] : s.image().brokers) {
    service::NodeView& n = nodes[id];
    if (!broker->listeners.empty())
      n.host = broker->listeners[0].endpoint.host, n.port = broker->listeners[0].endpoint.port;
    n.rack = broker->rack;
    n.alive = !broker->fenced;
    n.fenced = broker->fenced;
  }
  const replication::VoterSet voters = s.quorum.voters();
  const std::vector<replication::VoterProblem> problems = s.quorum.view().voter_problems;
  for (const replication::Voter& voter : voters.all()) {
    const auto [entry, only_controller] = nodes.try_emplace(voter.id);
    service::NodeView& n = entry->second;
    n.voter = true;
    if (!only_controller) continue;
    n.broker = false;
    n.host = voter.endpoint.host;
    n.port = voter.endpoint.port;
    n.alive = std::ranges::none_of(problems, [&](const auto& p) { return p.id == voter.id && p.kind == "down"; });
  }
  for (auto& [id, n] : nodes) n.id = id;
  return nodes;
}

service::ClusterView NodeStatus::cluster_view() {
  broker::Services& s = node_.services();
  const replication::MetadataImage& image = s.image();
  service::ClusterView v;
  v.cluster_id = image.cluster_id;
  v.local_node = s.node_id();
  v.time_ms = runtime_.wall_now();
  replication::QuorumView q = s.quorum.view();
  std::map<BrokerId, std::pair<int32_t, int32_t>> placed;  // leaders, replicas
  for (const auto& [name, topic] : image.topics) {
    for (const auto& p : topic->partitions) {
      ++placed[p.leader].first;
      for (BrokerId id : p.replicas) ++placed[id].second;
    }
  }
  for (auto& [id, n] : known_nodes()) {
    n.silent_ms = silent_ms(id);
    n.controller = image.controller == id;
    n.leaders = placed[id].first;
    n.replicas = placed[id].second;
    if (auto it = states_.find(id); it != states_.end() && n.alive) {
      const NodeState& state = it->second.state;
      if (!state.http_url.empty()) n.http = state.http_url;
      n.rss_bytes = state.rss_bytes;
      if (state.cpu_ratio >= 0) n.cpu_ratio = state.cpu_ratio;
      n.io_backend = state.io_backend;
      n.version = state.version;
      n.uptime_ms = state.uptime_ms;
      n.connections = state.connections;
      n.disk_used_bytes = state.disk_used_bytes;
      if (state.disk_free_bytes >= 0) n.disk_free_bytes = state.disk_free_bytes;
      if (state.disk_total_bytes >= 0) n.disk_total_bytes = state.disk_total_bytes;
      if (state.requests_rate >= 0) n.requests_rate = state.requests_rate;
      if (state.produce_p99_us >= 0) n.produce_p99_ms = static_cast<double>(state.produce_p99_us) / 1000;
      if (state.sync_p99_us >= 0) n.sync_p99_ms = static_cast<double>(state.sync_p99_us) / 1000;
      if (!state.storage_problem.empty()) n.storage_problem = state.storage_problem;
      n.damaged_replicas = n.sole_damaged = 0;
      for (const auto& p : state.partitions) {
        *n.damaged_replicas += p.damaged;
        if (const auto* known = p.damaged ? image.partition({p.topic, p.partition}) : nullptr)
          *n.sole_damaged += known->isr == std::vector<BrokerId>{id};
        if (p.bytes_out_rate >= 0) n.bytes_out_rate = n.bytes_out_rate.value_or(0) + p.bytes_out_rate;
        if (p.leads && p.bytes_in_rate >= 0) n.bytes_in_rate = n.bytes_in_rate.value_or(0) + p.bytes_in_rate;
      }
    }
    v.nodes.push_back(std::move(n));
  }
  if (q.leader != kNoBroker) v.quorum.leader = q.leader;
  if (leaderless_since_) v.quorum.leaderless_ms = (runtime_.now() - *leaderless_since_).count() / 1'000'000;
  v.quorum.epoch = q.epoch;
  v.quorum.high_watermark = q.high_watermark;
  // Every node knows the voters, but only the quorum's leader knows how far they are.
  for (const auto& r : q.replicas) v.quorum.voters.push_back({.id = r.id, .observer = !r.voter});
  if (auto it = states_.find(q.leader); it != states_.end() && !it->second.state.quorum.empty()) {
    v.quorum.voters.clear();
    for (const auto& r : it->second.state.quorum) {
      auto& voter = v.quorum.voters.emplace_back();
      voter.id = r.id;
      voter.observer = !r.voter;
      if (r.log_end != kNoOffset) voter.log_end_offset = r.log_end, voter.lag = r.lag;
      if (r.caught_up_ago_ms >= 0) voter.last_caught_up_ms = v.time_ms - r.caught_up_ago_ms;
    }
  }
  for (service::QuorumVoterView& voter : v.quorum.voters) {
    const auto problem = std::ranges::find(q.voter_problems, voter.id, &replication::VoterProblem::id);
    if (!voter.observer && problem != q.voter_problems.end()) voter.problem = problem->text;
  }
  AllSaid all;
  for (const auto& [id, heard] : states_) {
    for (const auto& p : heard.state.partitions) all[{p.topic, p.partition}].emplace_back(id, &p);
  }
  v.topics = topics();
  for (const auto& [name, topic] : image.topics) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) add_partition(v, name, i, topic->partitions[i], all);
  }
  if (recent_events_) v.events = recent_events_();
  return v;
}

service::GroupsView NodeStatus::groups_view() {
  service::GroupsView v;
  v.time_ms = runtime_.wall_now();
  std::map<TopicPartition, Offset> ends;
  for (const auto& [id, heard] : states_) {
    for (const auto& p : heard.state.partitions) {
      if (p.leads && p.high_watermark != kNoOffset) ends[{p.topic, p.partition}] = p.high_watermark;
    }
  }
  for (const auto& [id, heard] : states_) {
    for (const auto& g : heard.state.groups) {
      service::GroupView out;
      out.group_id = g.group_id;
      out.type = g.type;
      out.rebalance_reason = g.rebalance_reason;
      if (!g.rebalance_reason.empty()) out.rebalance_ms = g.rebalance_ms;
      out.state = g.state;
      out.protocol = g.protocol;
      out.coordinator = id;
      out.generation = g.generation;
      std::map<TopicPartition, service::GroupOffsetView> offsets;  // committed, or only assigned so far
      for (const auto& m : g.members) {
        out.members.push_back(
            {m.member_id, m.client_id, m.client_host, m.instance_id, static_cast<int32_t>(m.assigned.size())});
        for (const auto& a : m.assigned) offsets[{a.topic, a.partition}].member_id = m.member_id;
      }
      for (const auto& committed : g.offsets)
        offsets[{committed.topic, committed.partition}].committed = committed.committed;
      for (auto& [tp, o] : offsets) {
        o.topic = tp.topic;
        o.partition = tp.partition;
        if (auto it = ends.find(tp); it != ends.end()) o.log_end = it->second;
        if (o.log_end && o.committed) {
          o.lag = std::max<int64_t>(0, *o.log_end - *o.committed);
          out.lag = out.lag.value_or(0) + *o.lag;
        }
        out.offsets.push_back(std::move(o));
      }
      v.groups.push_back(std::move(out));
    }
  }
  return v;
}

}  // namespace weir::broker
