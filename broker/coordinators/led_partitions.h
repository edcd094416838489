#pragma once
#include <map>
#include <memory>
#include <string>

#include "broker/context/internal_topics.h"
#include "broker/coordinators/coordinator_runtime.h"

namespace weir::broker {

/// The partitions of one internal topic that this node leads, each with a `Led`, a subclass of CoordinatorRuntime.
template <class Led>
class LedPartitions {
 public:
  using Map = std::map<PartitionId, std::shared_ptr<Led>>;

  explicit LedPartitions(const char* topic) : topic_(topic) {}

  /// For ReplicaManager::on_leadership; ignores other topics. `args` follow the node and the partition in Led's
  /// constructor.
  template <class... Args>
  void on_leadership(Services& node, replication::Partition& partition, bool leads, Args&&... args) {
    if (partition.tp().topic != topic_) return;
    const PartitionId id = partition.tp().partition;
    // After a new epoch with the same leader the state is still valid: nobody else wrote in between.
    if (leads && !led_.contains(id))
      (led_[id] = std::make_shared<Led>(node, partition, std::forward<Args>(args)...))->start();
    if (!leads && led_.contains(id)) led_.extract(id).mapped()->unload();
  }

  void tick() {
    for (auto& [id, led] : led_) led->tick();
  }

  /// Skips partitions that are still loading: part of a compacted log need not be a valid state.
  void check_invariants() const {
    for (const auto& [id, led] : led_)
      if (led->loaded()) led->check_invariants();
  }

  /// Errors: not_coordinator, coordinator_load_in_progress.
  Result<Led*> find(PartitionId partition) const {
    const auto it = led_.find(partition);
    if (it == led_.end()) return ErrorCode::not_coordinator;
    if (!it->second->loaded()) return ErrorCode::coordinator_load_in_progress;
    return it->second.get();
  }
  Result<Led*> find(const replication::MetadataImage& image, const std::string& key) const {
    return find(coordinator_partition(image, topic_, key));
  }
  /// Those that are still loading, too.
  const Map& all() const { return led_; }

 private:
  const char* topic_;
  Map led_;
};

}  // namespace weir::broker
