#pragma once
#include <map>

#include "base/wire/messages/weir_node_view.h"
#include "broker/node.h"
#include "broker/status/rate_window.h"

namespace weir::broker {

using NodeState = wire::WeirNodeViewResponse;

/// What this node knows about its process, its replicas and what it coordinates. Lives on the event loop.
class OwnState {
 public:
  explicit OwnState(Node& node) : node_(node), started_(node.services().runtime.now()) {}

  /// Call it every second: it notes since when a last stable offset stands still.
  void tick();
  NodeState take();
  MonoTime started() const { return started_; }

 private:
  struct PartitionCounters {
    Offset log_end = 0;
    uint64_t bytes = 0;      // of the log
    uint64_t bytes_out = 0;  // to consumers
  };
  struct Counters {
    double cpu_s = 0;
    uint64_t requests = 0;
    std::map<TopicPartition, PartitionCounters> partitions;
  };
  struct Held {
    Offset last_stable;
    WallMillis since_ms;
  };
  void add_process(NodeState& out);
  void add_partition(replication::Partition& partition, NodeState& out);
  void add_open_transactions(replication::Partition& partition, NodeState::PartitionState& out) const;

  Node& node_;
  const MonoTime started_;
  RateWindow<Counters> counters_;
  std::map<TopicPartition, Held> held_;  // also as a follower, so that a new leader knows
};

}  // namespace weir::broker
