#pragma once
#include <functional>
#include <map>
#include <vector>

#include "base/service/partition_ends.h"
#include "base/views/views.h"
#include "broker/status/own_state.h"

namespace weir::broker {

/// What the nodes of the cluster say about themselves, fetched when somebody wants it. Lives on the event loop.
class NodeStates final : public service::PartitionEnds {
 public:
  struct Heard {
    NodeState state;
    MonoTime at;
    std::optional<int64_t> clock_ahead_ms;  // at least; the time that the request took does not count
  };
  NodeStates(Services& node, std::function<NodeState()> own) : node_(node), own_(std::move(own)) {}

  /// Requests the state of the other live nodes, then calls `then`. If one is late, its previous state stands in for a
  /// short while. A node that has been silent gets a request, too, but is not waited for.
  void gather(std::function<void()> then);
  void refresh(std::function<void()> then) override;
  std::optional<End> end_of(const TopicPartition& tp) const override;

  const std::map<BrokerId, Heard>& all() const { return states_; }
  /// Null if that node has not said anything about it.
  const NodeState::PartitionState* replica(const TopicPartition& tp, BrokerId node) const;
  /// According to the node that the metadata calls its leader; null unless that one agrees.
  const NodeState::PartitionState* led(const TopicPartition& tp) const;
  /// None if the leader does not know it, or is of a release that does not tell.
  std::optional<Offset> last_stable(const TopicPartition& tp) const;
  /// The registered brokers, and the voters that are no brokers, by id; without what only the nodes themselves know.
  std::map<BrokerId, service::NodeView> known_nodes() const;

 private:
  struct Contact {
    bool asked = false;  // a request is in flight
    std::optional<MonoTime> silent_since;
  };
  void ask(BrokerId id, bool wait, Duration timeout);
  void take(NodeState state, Duration waited = {});
  void gathered();

  Services& node_;
  const std::function<NodeState()> own_;
  std::map<BrokerId, Heard> states_;  // their partitions are sorted
  std::map<BrokerId, Contact> contacts_;
  std::vector<std::function<void()>> waiting_;  // called when all responses are there, or late
  size_t answers_due_ = 0;
  MonoTime gathered_at_;
};

}  // namespace weir::broker
