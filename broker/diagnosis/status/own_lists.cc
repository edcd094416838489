#include "broker/diagnosis/status/own_lists.h"

#include <algorithm>
#include <utility>

#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/share_state/share_coordinator.h"

namespace weir::broker {
namespace {

constexpr size_t kTransactionsPerPartitionMax = 16;
constexpr size_t kReplicasPerSlice = 100, kReadWithoutRest = 500, kOffsetsPerReplica = 4;
constexpr Duration kRestPerReplica = std::chrono::microseconds(250), kRestMax = 2s, kRestForgiven = 5s;

void add_open_transactions(replication::Partition& partition, const ReplicaFigures* before, WallMillis now,
                           ReplicaFigures& out) {
  out.last_stable = out.held_at;
  for (const log::ProducerInfo& p : partition.log().open_transactions()) {
    if (*p.txn_first_offset >= out.high_watermark || out.transactions.size() == kTransactionsPerPartitionMax) break;
    WallMillis wrote_ms = now;
    for (size_t i = 0; before && i < before->transactions.size(); ++i)
      if (const auto& was = before->transactions[i];
          was.first_offset == *p.txn_first_offset && was.last_sequence == p.last_sequence)
        wrote_ms = was.wrote_ms;
    // Retention may have removed its first record.
    out.transactions.push_back({p.id, *p.txn_first_offset, *p.txn_first_offset <= out.held_at ? out.held_since_ms : 0,
                                p.last_sequence, wrote_ms, out.usual_hold_ms});
  }
}

/// It follows a longer hold at once, and shorter ones gradually. An aborted transaction may have hung, and sets no
/// norm.
int64_t usual_hold_ms(replication::Partition& partition, const ReplicaFigures& before, Offset last_stable,
                      WallMillis now) {
  if (before.held_at == kNoOffset || last_stable <= before.held_at ||
      !partition.log().aborted_txns(before.held_at, before.held_at + 1).empty())
    return before.usual_hold_ms;
  const int64_t held_ms = now - before.held_since_ms;
  return std::max(held_ms, (before.usual_hold_ms + held_ms) / 2);
}

/// Without the rates.
ReplicaFigures figures_of(Services& node, replication::Partition& partition, const ReplicaFigures* before) {
  replication::PartitionView view = partition.view(node.runtime.now());
  ReplicaFigures out{{.topic = std::move(view.tp.topic),
                      .partition = view.tp.partition,
                      .leads = view.leads,
                      .leader_epoch = view.leader_epoch,
                      .log_start = view.log_start,
                      .high_watermark = partition.high_watermark_known() ? view.high_watermark : kNoOffset,
                      .durable = view.durable,
                      .log_end = view.log_end,
                      .size_bytes = static_cast<int64_t>(partition.log().size_bytes()),
                      .damaged = view.damaged,
                      .damages = view.damages},
                     static_cast<int64_t>(partition.bytes_out())};
  out.replicas.reserve(view.replicas.size());
  for (const auto& r : view.replicas)
    out.replicas.push_back({r.broker, r.durable_end, r.durable_end == kNoOffset ? -1 : r.caught_up_ago / 1ms});
  const replication::FetchPositions& fetches = partition.fetch_positions();
  for (const auto& at : fetches.positions(node.runtime.now())) out.readers.push_back({at.client, at.first, at.next});
  out.knows_readers = view.leads && fetches.is_complete(node.runtime.now());
  if (view.leads && partition.log().config().cleanup_delete) out.retention_ms = partition.log().config().retention_ms;
  if (const replication::TierPtr& tier = partition.tier()) {
    out.local_start = partition.local_start_offset();
    const auto waiting = static_cast<int64_t>(partition.log().bytes_from(tier->end));
    if (view.leads) out.copy_lag_bytes = waiting;
    out.trimmed_bytes = tier->end_position + waiting - out.size_bytes;
  }
  if (const auto progress = node.logs.compaction_progress(partition.tp())) {
    out.compacted_to = progress->compacted_to;
    out.dirty_bytes = static_cast<int64_t>(progress->dirty_bytes);
  }
  const WallMillis now = node.runtime.wall_now();
  if (before) out.usual_hold_ms = usual_hold_ms(partition, *before, view.last_stable, now);
  if (view.last_stable >= view.high_watermark) return out;
  out.held_at = view.last_stable;
  out.held_since_ms = before && before->held_at == out.held_at ? before->held_since_ms : now;
  if (out.leads && out.high_watermark != kNoOffset) add_open_transactions(partition, before, now, out);
  return out;
}

}  // namespace

OwnLists::OwnLists(Services& node)
    : changes(1 + static_cast<int64_t>(node.runtime.random().below(INT64_MAX / 2))), node_(node) {
  node.replicas.on_deleted(lifetime_.guard([this](const TopicPartition& tp, const Uuid&) { due_.push_back(tp); }));
}

void OwnLists::Budget::settle(MonoTime now) {
  if (const size_t count = std::exchange(read, 0); count > kReadWithoutRest)
    rests_until = std::max(rests_until, now - kRestForgiven) +
                  std::min(kRestPerReplica * static_cast<int64_t>(count), kRestMax);
}

void OwnLists::tick() {
  ticked_ = true;
  update();
}

void OwnLists::update(std::function<void()> then) {
  if (then) waiting_.push_back(std::move(then));
  if (!running_) {
    running_ = true;
    ++rounds_;
    if (node_.runtime.now() >= for_replicas_.rests_until) find_due_replicas();
    if (node_.runtime.now() >= for_parts_.rests_until) find_due_parts();
  }
  step();
}

void OwnLists::find_due_replicas() {
  if (std::exchange(ticked_, false)) {
    ticked_rounds_ = std::min(ticked_rounds_ + 1, 2);
    const ReplicaTable::Visit add = [this](const ReplicaFigures& r) { due_.push_back({r.topic, r.partition}); };
    // Nothing announces that a replica has moved away, or that more of it may be compacted. So all take turns.
    for (size_t i = 0; i < ReplicaTable::kBuckets && due_.size() < 2 * kReplicasPerSlice; ++i)
      changes.lists().replicas.each_in(swept_++ % ReplicaTable::kBuckets, add);
    changes.lists().replicas.each_notable(add);
  }
  node_.replicas.changed_since(std::exchange(seen_, node_.replicas.changes()),
                               [this](const replication::Partition& p) { due_.push_back(p.tp()); });
}

void OwnLists::find_due_parts() {
  auto before = std::exchange(part_versions_, {});
  const auto note = [&](int32_t id, const CoordinatorRuntime& led, int64_t changes) {
    const PartVersion version = part_versions_[id] = {led.coordinator_epoch(), changes,
                                                      static_cast<int64_t>(node_.image().topics.size())};
    if (const auto known = before.extract(id); !known || known.mapped() != version) due_parts_.push_back(id);
  };
  for (const auto& [partition, led] : node_.groups.led().all())
    if (led->loaded()) note(partition, *led, led->changes());
  for (const auto& [partition, led] : node_.share_states.led().all())
    if (led->loaded()) note(kFindingsPart - 1 - partition, *led, led->log_end_offset());
  for (const auto& [id, version] : before) due_parts_.push_back(id);
}

bool OwnLists::step() {
  if (running_) {
    // Commits are read before the ends, so that they are not ahead of them.
    const auto read = [this] { return for_replicas_.read + for_parts_.read; };
    const size_t limit = read() + kReplicasPerSlice;
    for (; !due_parts_.empty() && read() < limit; due_parts_.pop_back()) read_part(due_parts_.back());
    for (; !due_.empty() && read() < limit; due_.pop_back()) read_replica(due_.back());
    if (!due_.empty() || !due_parts_.empty()) {
      node_.runtime.arm_in(timer_, Duration{0});
      return true;
    }
    running_ = false;
    due_.shrink_to_fit();
    for_replicas_.settle(node_.runtime.now());
    for_parts_.settle(node_.runtime.now());
  }
  for (const auto& then : std::exchange(waiting_, {})) then();
  return false;
}

void OwnLists::read_replica(const TopicPartition& tp) {
  if (const auto known = traffic_.find(tp); known != traffic_.end() && known->second.round == rounds_) return;
  ++for_replicas_.read;
  replication::Partition* partition = node_.replicas.find(tp);
  const ReplicaFigures* before = changes.lists().replicas.find(tp.topic, tp.partition);
  ReplicaFigures now = partition ? figures_of(node_, *partition, before)
                                 : ReplicaFigures{{.topic = tp.topic, .partition = tp.partition, .removed = true}};
  if (partition) set_rates(tp, before, now);
  if (!now.has_traffic()) traffic_.erase(tp);
  changes.put(std::move(now));
}

void OwnLists::set_rates(const TopicPartition& tp, const ReplicaFigures* before, ReplicaFigures& now) {
  const auto counters = [](const ReplicaFigures& r) {
    return Counters{r.log_end, r.trimmed_bytes + r.size_bytes, r.bytes_out};
  };
  const int64_t now_ms = node_.runtime.now().ns / 1'000'000;
  now.records_in_rate = now.bytes_in_rate = now.bytes_out_rate = 0;
  if (!traffic_.contains(tp)) {
    const Counters quiet = before ? counters(*before) : Counters{now.disk_start(), now.trimmed_bytes, 0};
    if (quiet == counters(now) || (!before && ticked_rounds_ < 2)) return;
    traffic_[tp].window.add(quiet, now_ms - RateWindow<Counters>::kSpanMs);
  }
  Traffic& traffic = traffic_[tp];
  traffic.round = rounds_;
  if (traffic.window.is_due(now_ms)) traffic.window.add(counters(now), now_ms);
  const auto rate = [&window = traffic.window](size_t i) {
    const int64_t gain = window.now()[i] - window.before()[i];
    return gain > 0 ? static_cast<double>(gain) / window.seconds() : 0;
  };
  now.records_in_rate = rate(0);
  now.bytes_in_rate = rate(1);
  now.bytes_out_rate = rate(2);
}

void OwnLists::read_part(int32_t id) {
  NodeState::Part part{.id = id};
  if (const auto led = node_.groups.led().find(id)) part.groups = node_.groups.view(**led);
  if (const auto led = node_.share_states.led().find(kFindingsPart - 1 - id)) {
    for (const auto& [key, state] : (*led)->states())
      if (const auto* topic = node_.image().topic(key.tp.topic_id); topic && state.start_offset >= 0)
        part.share_offsets.push_back({key.group, topic->name, key.tp.partition, state.start_offset,
                                      std::max(0, state.delivery_complete_count), state.write_timestamp});
  }
  for_parts_.read += entries_of(part) / kOffsetsPerReplica;
  changes.put(std::move(part));
}

}  // namespace weir::broker
