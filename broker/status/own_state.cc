#include "broker/status/own_state.h"

#include <algorithm>

#include "base/util/version.h"
#include "broker/group/group_coordinator.h"
#include "broker/setup/log_dir.h"
#include "broker/share/share_coordinator.h"
#include "broker/status/process_usage.h"
#include "broker/txn/txn_coordinator.h"

namespace weir::broker {
namespace {

constexpr size_t kTransactionsPerPartitionMax = 16;
constexpr int64_t kReportedTransactionMs = 2000;

void add_quorum_state(Services& s, NodeState& out) {
  const replication::QuorumView q = s.quorum.view();
  out.leaderless = q.leader == kNoBroker;
  for (const auto& problem : q.voter_problems) out.voter_problems.push_back({problem.id, problem.kind, problem.text});
  if (q.leader != out.node_id) return;
  for (const auto& r : q.replicas) {
    const int64_t ago = r.last_caught_up_ago >= Duration{0} ? r.last_caught_up_ago.count() / 1'000'000 : -1;
    out.quorum.push_back({r.id, r.voter, r.log_end, r.lag, ago});
  }
}

void add_group_states(Services& s, NodeState& state) {
  for (const GroupView& g : s.groups.view()) {
    auto& out = state.groups.emplace_back();
    out.group_id = g.id;
    out.state = g.state;
    out.type = g.type;
    out.rebalance_reason = g.last_rebalance.reason;
    out.rebalance_ms = g.last_rebalance.at;
    out.protocol = g.protocol;
    out.generation = g.generation;
    out.committed_ms = g.committed_ms;
    for (const auto& m : g.members) {
      auto& member = out.members.emplace_back(
          NodeState::GroupState::Member{m.id, m.client_id, m.host, m.instance_id, {}});
      for (const auto& tp : m.assigned) member.assigned.push_back({tp.topic, tp.partition});
    }
    for (const auto& [tp, offset] : g.offsets) out.offsets.push_back({tp.topic, tp.partition, offset});
  }
}

void add_share_offsets(Services& s, NodeState& out) {
  for (const auto& [partition, led] : s.share_states.led().all()) {
    if (!led->loaded()) continue;
    for (const auto& [key, state] : led->states())
      if (const auto* topic = s.image().topic(key.tp.topic_id); topic && state.start_offset >= 0)
        out.share_offsets.push_back({key.group, topic->name, key.tp.partition, state.start_offset,
                                     std::max(0, state.delivery_complete_count), state.write_timestamp});
  }
}

void add_long_transactions(Services& s, NodeState& out) {
  const WallMillis now = s.runtime.wall_now();
  for (const auto& [partition, led] : s.transactions.led().all()) {
    if (!led->loaded()) continue;
    for (const std::string& id : led->ongoing())
      if (const Transaction& txn = led->transactions().at(id); now - txn.started_ms >= kReportedTransactionMs)
        out.transactions.push_back({id, txn.producer.id, txn.started_ms});
  }
}

}  // namespace

void OwnState::tick() {
  Services& s = node_.services();
  std::map<TopicPartition, Held> held;
  for (replication::Partition* p : s.replicas.all()) {
    const Offset last_stable = p->last_stable_offset();
    if (last_stable >= p->high_watermark()) continue;
    const auto before = held_.find(p->tp());
    const bool same = before != held_.end() && before->second.last_stable == last_stable;
    held[p->tp()] = same ? before->second : Held{last_stable, s.runtime.wall_now()};
  }
  held_ = std::move(held);
}

NodeState OwnState::take() {
  Services& s = node_.services();
  if (const int64_t now_ms = s.runtime.now().ns / 1'000'000; counters_.is_due(now_ms)) {
    Counters look{cpu_seconds(), node_.requests(), {}};
    for (auto* p : s.replicas.all())
      look.partitions[p->tp()] = {p->log_end_offset(), p->log().size_bytes(), p->bytes_out()};
    counters_.add(std::move(look), now_ms);
  }
  NodeState out;
  out.node_id = s.node_id();
  out.starting = !node_.ready();
  add_process(out);
  for (replication::Partition* partition : s.replicas.all()) add_partition(*partition, out);
  add_quorum_state(s, out);
  add_group_states(s, out);
  add_share_offsets(s, out);
  add_long_transactions(s, out);
  return out;
}

void OwnState::add_process(NodeState& out) {
  Services& s = node_.services();
  const MonoTime now = s.runtime.now();
  out.rss_bytes = resident_bytes();
  out.uptime_ms = (now - started_).count() / 1'000'000;
  out.connections = static_cast<int32_t>(node_.connection_count());
  out.io_backend = std::string(s.runtime.backend());
  out.version = kVersion;
  out.storage_problem = storage_problem_name(node_.storage_problem());
  if (const double span = counters_.seconds(); span > 0) {
    out.cpu_ratio = (counters_.now().cpu_s - counters_.before().cpu_s) / span;
    out.requests_rate = static_cast<double>(counters_.now().requests - counters_.before().requests) / span;
  }
  out.produce_p99_us = s.produce_latency.quantile_us(0.99, now);
  out.sync_p99_us = s.logs.journal_write_latency().quantile_us(0.99, now);
  if (const std::string dir = log_dir_of(s.config); !dir.empty()) {
    if (const auto space = s.runtime.disk().space(dir)) {
      out.disk_total_bytes = static_cast<int64_t>(space->total_bytes - space->reserved_bytes);  // as df counts
      out.disk_free_bytes = static_cast<int64_t>(space->free_bytes);
    }
  }
  for (auto* log : s.logs.all()) out.disk_used_bytes += static_cast<int64_t>(log->size_bytes());
}

void OwnState::add_partition(replication::Partition& partition, NodeState& state) {
  const replication::PartitionView pv = partition.view(node_.services().runtime.now());
  auto& out = state.partitions.emplace_back();
  out.topic = partition.tp().topic;
  out.partition = partition.tp().partition;
  out.leads = pv.leads;
  out.damaged = pv.damaged;
  out.damages = pv.damages;
  out.leader_epoch = pv.leader_epoch;
  out.log_start = pv.log_start;
  out.high_watermark = partition.high_watermark_known() ? pv.high_watermark : kNoOffset;
  out.durable = pv.durable;
  out.log_end = pv.log_end;
  out.size_bytes = static_cast<int64_t>(partition.log().size_bytes());
  const auto &before = counters_.before().partitions, &latest = counters_.now().partitions;
  const auto was = before.find(partition.tp()), is = latest.find(partition.tp());
  if (const double span = counters_.seconds(); span > 0 && is != latest.end()) {
    // A partition that the earlier sample lacks was empty then.
    const PartitionCounters from = was == before.end() ? PartitionCounters{} : was->second;
    const auto rate = [span](auto now, auto then) { return now > then ? static_cast<double>(now - then) / span : 0; };
    out.records_in_rate = rate(is->second.log_end, from.log_end);
    out.bytes_in_rate = rate(is->second.bytes, from.bytes);
    out.bytes_out_rate = rate(is->second.bytes_out, from.bytes_out);
  }
  for (const auto& r : pv.replicas)
    out.replicas.push_back({r.broker, r.durable_end, r.caught_up_ago.count() / 1'000'000});
  if (pv.leads && partition.last_stable_offset() < out.high_watermark) add_open_transactions(partition, out);
}

void OwnState::add_open_transactions(replication::Partition& partition, NodeState::PartitionState& out) const {
  out.last_stable = partition.last_stable_offset();
  const auto held = held_.find(partition.tp());
  for (const log::ProducerInfo& p : partition.log().active_producers()) {
    if (!p.txn_first_offset || *p.txn_first_offset >= out.high_watermark) continue;
    // Retention may have removed its first record.
    const bool holds = held != held_.end() && held->second.last_stable == out.last_stable &&
                       *p.txn_first_offset <= out.last_stable;
    out.transactions.push_back({p.id, *p.txn_first_offset, holds ? held->second.since_ms : 0});
  }
  std::ranges::sort(out.transactions, {}, &NodeState::PartitionState::OpenTransaction::first_offset);
  out.transactions.resize(std::min(out.transactions.size(), kTransactionsPerPartitionMax));
}

}  // namespace weir::broker
