#pragma once
#include <vector>

#include "base/views/views.h"
#include "broker/status/node_states.h"

namespace weir::broker {

/// Makes the views of the cluster from the metadata and from what the nodes have said. Lives on the event loop.
class ClusterViews final : private replication::MetadataListener {
 public:
  ClusterViews(Services& node, const NodeStates& states) : node_(node), states_(states) {
    node.quorum.add_listener(*this);
  }

  /// Without events.
  service::ClusterView cluster();
  /// Without the lags in time.
  service::GroupsView groups() const;

 private:
  void on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta& delta) override;
  std::vector<service::NodeView> nodes() const;
  service::QuorumView quorum() const;
  /// Of the latest metadata, rebuilt only when that has changed.
  const std::vector<service::TopicView>& topics();
  service::PartitionView partition(const TopicPartition& tp, const replication::PartitionImage& image) const;
  void name_transactions(std::vector<service::PartitionView>& partitions) const;
  service::GroupView group(const NodeState::GroupState& state,
                           const std::vector<const NodeState::ShareOffset*>& shares) const;

  Services& node_;
  const NodeStates& states_;
  replication::ImagePtr topics_of_;
  std::vector<service::TopicView> topics_;
  std::optional<MonoTime> leaderless_since_;  // set while no leader of the metadata quorum is known
};

}  // namespace weir::broker
