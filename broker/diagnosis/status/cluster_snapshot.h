#pragma once
#include <map>
#include <memory>
#include <optional>

#include "broker/diagnosis/status/change_log.h"
#include "replication/metadata/image.h"

namespace weir::broker {

/// What a node has said about itself.
struct HeardNode {
  std::shared_ptr<const NodeState> state;  // without lists
  std::shared_ptr<const NodeLists> lists;
  MonoTime at;
  std::optional<int64_t> clock_ahead_ms;  // at least; the time that the request took does not count
};

/// All that views are made of. It is cheap to take, and any thread may read it.
struct ClusterSnapshot {
  replication::ImagePtr image;
  std::map<BrokerId, HeardNode> nodes;
  BrokerId self = kNoBroker;
  WallMillis time_ms = 0;

  /// Null if that node has not said anything about it.
  const ReplicaFigures* replica(std::string_view topic, PartitionId partition, BrokerId node) const {
    const auto heard = nodes.find(node);
    return heard == nodes.end() ? nullptr : heard->second.lists->replicas.find(topic, partition);
  }
  /// The same, but null unless that node agrees that it leads.
  const ReplicaFigures* led(std::string_view topic, PartitionId partition, BrokerId leader) const {
    const ReplicaFigures* found = replica(topic, partition, leader);
    return found && found->leads ? found : nullptr;
  }
  /// None if the leader does not know it.
  static std::optional<Offset> last_stable(const ReplicaFigures& figures) {
    if (figures.high_watermark == kNoOffset) return std::nullopt;
    return figures.last_stable == kNoOffset ? figures.high_watermark : figures.last_stable;
  }
};

}  // namespace weir::broker
