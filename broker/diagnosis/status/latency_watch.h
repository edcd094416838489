#pragma once
#include <map>
#include <memory>
#include <set>

#include "base/util/lifetime.h"
#include "broker/context/services.h"
#include "broker/diagnosis/health/slowness.h"
#include "broker/diagnosis/health/stall_watch.h"
#include "broker/diagnosis/status/replica_table.h"

namespace weir::broker {

/// Measures what a write waits for on this node: its disk, the links to the other brokers, and their replicas. Lives on
/// the event loop.
class LatencyWatch {
 public:
  explicit LatencyWatch(Services& node) : node_(node), stalls_(node.node_id()) {}

  /// Call it every second.
  void tick(const ReplicaTable& replicas);
  void add_to(NodeState& out) const;
  void add_findings(service::Findings& out) const { stalls_.add_findings(out.found); }

 private:
  /// Latencies are taken on the event loop, so they say nothing about a disk or a link while that is short of CPU.
  bool is_starved() const { return node_.runtime.leeway().starved_for() > Duration(0); }
  /// A follower's lag is up to twice the time of its disk and its link together, so it has a higher floor.
  static constexpr int64_t kFloorMs = 100, kFollowerFloorMs = 750;
  /// No load explains the time of a small write that waits for nothing, so it counts as soon as producers notice it.
  static constexpr int64_t kUnqueuedFloorMs = 20;
  struct Peer {
    health::Slowness link{kFloorMs}, follower{kFollowerFloorMs};
    MonoTime next_echo;
    int failed_echoes = 0;  // in a row
  };
  int64_t now_ms() const { return node_.runtime.now().ns / 1'000'000; }
  void echo(BrokerId id);
  void follow_metadata();
  int64_t throttled_seconds(BrokerId follower) const;
  void look_for_stalls(const ReplicaTable& replicas);
  void look_at_followers(const ReplicaTable& replicas, int64_t bytes);

  Services& node_;
  health::Slowness disk_{kFloorMs}, unqueued_write_{kUnqueuedFloorMs};
  uint64_t bytes_written_ = 0;
  std::map<BrokerId, Peer> peers_;
  health::StallWatch stalls_;
  replication::ImagePtr image_ = std::make_shared<const replication::MetadataImage>();
  /// For each follower, the partitions led here in which it is out of the ISR, according to `image_`.
  std::map<BrokerId, std::set<TopicPartition>> out_of_sync_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
