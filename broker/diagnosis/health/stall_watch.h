#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/util/topic_partition.h"
#include "base/views/problems.h"

namespace weir::broker::health {

/// Follows the replicas of the partitions that one node leads, and finds the nodes on which they are stalled. Pure.
/// The leader looks once a second, and looks are counted instead of time, so that its own hold-ups blame nobody.
///
/// - Acknowledgements are stalled if a member of the ISR, which may be the leader, holds the high watermark of a
///   partition back and does not advance. A high watermark that stands still for another reason is not a stall.
///   A member that leaves the ISR and returns without having advanced keeps its time.
/// - Copying is stalled if a node advances in none of the partitions in which it is out of the ISR. They take turns, so
///   one of them says nothing. Partitions in sync do not count, because they may be served while the others starve.
class StallWatch {
 public:
  static constexpr int64_t kAcknowledgementSeconds = 5, kCopySeconds = 10;

  struct Replica {
    TopicPartition tp;
    BrokerId node = kNoBroker;
    bool in_sync = false;
    Offset durable_end = kNoOffset;
    Offset high_watermark = kNoOffset, log_end = 0;  // the leader's; its high watermark may be unknown
  };
  /// For how many seconds a throttle may keep a node from copying.
  using Throttled = std::function<int64_t(BrokerId)>;

  explicit StallWatch(BrokerId leader) : leader_(leader) {}

  /// Adds a replica on a live node to the next look. Those that have all records may be left out.
  void add(Replica replica);
  void look(const Throttled& throttled);

  bool holds_acknowledgements(BrokerId node) const { return holding_.contains(node); }
  /// These findings name only a pair of nodes, so that each user can be shown the partitions that the user may see.
  void add_findings(std::vector<service::Finding>& out) const;

 private:
  struct Position {
    Offset durable_end = kNoOffset;
    bool in_sync = false;
    int64_t idle_looks = 0;
  };
  using Positions = std::map<std::pair<TopicPartition, BrokerId>, Position>;
  struct Copier {
    int64_t throttled_seconds = 0, idle_looks = 0;
  };
  void look_at_holders();
  void look_at_copies(const Throttled& throttled);

  BrokerId leader_;
  Positions holders_, copies_, next_holders_, next_copies_;
  std::set<BrokerId> holding_;
  std::map<BrokerId, Copier> copiers_;
};

/// The subject of the findings with which `leader` reports a stall on `node`. Nodes send it to each other.
std::string stall_subject(BrokerId leader, BrokerId node);

}  // namespace weir::broker::health
