#include "broker/diagnosis/status/latency_watch.h"

#include <algorithm>
#include <utility>

#include "base/views/views.h"
#include "broker/context/topic_settings.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kEchoPause = 1500ms, kEchoTimeout = 3s;
constexpr int kEchoesToBeSure = 3;

}  // namespace

void LatencyWatch::tick(const ReplicaTable& replicas) {
  const MonoTime now = node_.runtime.now();
  const uint64_t written = node_.logs.journal_bytes_written() + node_.logs.bytes_written_through();
  const auto bytes = static_cast<int64_t>(written - std::exchange(bytes_written_, written));
  std::optional<Duration> took = node_.logs.journal_write_latency().take_typical();
  if (const auto since = node_.logs.write_pending_since()) took = std::max(took.value_or(0s), now - *since);
  if (took && !is_starved() && node_.logs.storage() == log::StorageState::writable) {
    disk_.add(now_ms(), *took / 1ms, bytes);
    if (const Duration unqueued = node_.logs.disk_counts().figures.latency; unqueued > 0s)
      unqueued_write_.add(now_ms(), std::min(unqueued, *took) / 1ms);
  }

  // A node that is only a controller may have no login for the brokers' listeners.
  const replication::MetadataImage& image = node_.image();
  const auto is_peer = [&](BrokerId id) {
    return id != node_.node_id() && image.alive(id) && image.alive(node_.node_id());
  };
  std::erase_if(peers_, [&](const auto& peer) { return !image.broker(peer.first); });
  for (const auto& [id, broker] : image.brokers) {
    if (!is_peer(id))
      peers_[id].failed_echoes = 0;
    else if (now >= peers_[id].next_echo)
      echo(id);
  }
  look_for_stalls(replicas);
  look_at_followers(replicas, bytes);
}

void LatencyWatch::echo(BrokerId id) {
  using Request = wire::WeirNodeViewRequest;
  peers_[id].next_echo = MonoTime::max();
  const auto answered = [this, id, sent_ms = now_ms()](const Result<NodeState>& state) {
    Peer& peer = peers_[id];
    peer.next_echo = node_.runtime.now() + kEchoPause;
    // An address may lead to another node.
    const bool reached = state && (state->error_code != 0 || state->node_id == id);
    peer.failed_echoes = reached ? 0 : std::min(peer.failed_echoes + 1, kEchoesToBeSure);
    if (reached && !is_starved()) peer.link.add(now_ms(), now_ms() - sent_ms);
  };
  replication::call<NodeState>(node_.peers, id, replication::Lane::echo,
                               Request{.wanted = Request::kDamage, .only_time = true}, 0, kEchoTimeout,
                               lifetime_.guard(answered));
}

/// A replica that has never fetched does not make its partition notable, so only the metadata tells of it.
void LatencyWatch::follow_metadata() {
  const replication::ImagePtr before = std::exchange(image_, node_.replicas.image());
  if (before == image_) return;
  const replication::MetadataDelta delta = difference(*before, *image_);
  const auto forget = [this](const std::string& topic) {
    for (auto& [id, all] : out_of_sync_) all.erase(all.lower_bound({topic, 0}), all.upper_bound({topic, INT32_MAX}));
  };
  for (const auto& [topic, id] : delta.deleted_topics) forget(topic);
  for (const std::string& topic : delta.changed_topics) {
    forget(topic);
    TopicPartition tp{topic, 0};
    for (const replication::PartitionImage& p : image_->topic(topic)->partitions) {
      for (const BrokerId id : p.replicas)
        if (p.leader == node_.node_id() && !p.in_sync(id)) out_of_sync_[id].insert(tp);
      ++tp.partition;
    }
  }
}

/// A throttle is paid after the bytes were sent, and all other brokers may have had a full response just before.
int64_t LatencyWatch::throttled_seconds(BrokerId follower) const {
  config::BrokerConfig theirs = node_.config;
  theirs.node_id = follower;
  const replication::MetadataImage& image = node_.image();
  const int64_t rate = std::min(throttle_rates(image, node_.config).leader, throttle_rates(image, theirs).follower);
  return (std::ssize(image.brokers) - 1) * node_.config.replica_fetch_response_max_bytes / rate;
}

void LatencyWatch::look_for_stalls(const ReplicaTable& replicas) {
  follow_metadata();
  const auto works = [this](BrokerId id) {
    const replication::BrokerImage* broker = image_->broker(id);
    return broker && !broker->fenced && !broker->in_controlled_shutdown && !broker->read_only;
  };
  const auto add = [&](const ReplicaFigures& r) {
    const auto* placed = r.leads ? image_->partition({r.topic, r.partition}) : nullptr;
    if (!placed) return;
    for (const auto& at : r.replicas)
      if (works(at.broker))
        stalls_.add({.tp = {r.topic, r.partition},
                     .node = at.broker,
                     .in_sync = placed->in_sync(at.broker),
                     .durable_end = at.durable_end,
                     .high_watermark = r.high_watermark,
                     .log_end = r.log_end});
  };
  replicas.each_notable(add);
  for (const auto& [id, partitions] : out_of_sync_) {
    if (!works(id)) continue;
    for (const TopicPartition& tp : partitions)
      if (const ReplicaFigures* r = replicas.find(tp.topic, tp.partition); r && !r->is_notable()) add(*r);
  }
  stalls_.look([this](BrokerId follower) { return throttled_seconds(follower); });
}

void LatencyWatch::look_at_followers(const ReplicaTable& replicas, int64_t bytes) {
  std::map<BrokerId, int64_t> lag_ms;
  replicas.each_notable([&](const ReplicaFigures& r) {
    const auto* placed = r.leads && r.records_in_rate > 0 ? node_.image().partition({r.topic, r.partition}) : nullptr;
    if (!placed) return;
    for (const auto& follower : r.replicas) {
      if (follower.broker == node_.node_id() || !placed->in_sync(follower.broker)) continue;
      int64_t& worst_ms = lag_ms[follower.broker];
      if (follower.durable_end < r.log_end) worst_ms = std::max(worst_ms, follower.caught_up_ago_ms);
    }
  });
  for (const auto& [id, worst_ms] : lag_ms) peers_[id].follower.add(now_ms(), worst_ms, bytes);
  for (auto& [id, peer] : peers_)
    if (stalls_.holds_acknowledgements(id)) peer.follower.forget();
}

void LatencyWatch::add_to(NodeState& out) const {
  using Of = service::LatencyView::Of;
  const auto add = [&](Of of, BrokerId peer, const health::Slowness& s) {
    if (s.usual_ms())
      out.latencies.push_back({static_cast<int8_t>(of), peer, s.high_ms(now_ms()).value_or(-1), *s.usual_ms()});
  };
  add(Of::disk, kNoBroker, disk_);
  add(Of::unqueued_write, kNoBroker, unqueued_write_);
  for (const auto& [id, peer] : peers_) {
    add(Of::link, id, peer.link);
    add(Of::follower, id, peer.follower);
    if (peer.failed_echoes == kEchoesToBeSure) out.unreachable.push_back(id);
  }
}

}  // namespace weir::broker
