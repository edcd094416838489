#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/util/topic_partition.h"

/// Where replicas are, and where `weir balance`, `weir node drain` and `weir topic alter --replicas` put them. No I/O.
namespace weir::manage::moves {

using NodeIds = std::vector<BrokerId>;

struct Node {
  BrokerId id = kNoBroker;
  std::string rack{};
  bool up = true, drained = false;
  std::optional<int64_t> free_bytes{};
};

struct Partition {
  TopicPartition id;
  NodeIds replicas;  // the preferred leader first; of a moving partition, its target
  BrokerId leader = kNoBroker;
  NodeIds isr{};
  NodeIds moves_from{};                 // empty unless it moves
  std::map<BrokerId, int64_t> bytes{};  // on the nodes that are up

  /// What a new replica has to copy.
  int64_t size() const;
};

struct Layout {
  std::vector<Node> nodes;  // by id; includes every node that has a replica
  std::vector<Partition> partitions;
  std::optional<int64_t> throttle{};  // bytes per second; set until the controller has finished the planned moves
  bool partial = false;               // ACLs hide some topics
  int64_t default_replicas = 1;       // default.replication.factor
  std::map<std::string, int64_t> min_isr{};  // min.insync.replicas, for the topics of a Goal

  const Node* node(BrokerId id) const;
  /// Errors: topic_authorization_failed if it is partial; a node might only look empty then.
  Status check_whole() const;
};

/// What a plan is for. Without a node or topics, it balances the cluster.
struct Goal {
  std::optional<BrokerId> drain{};
  std::set<std::string> topics{};
  int64_t replicas = 0;  // that each partition of these topics is to have
};

struct Move {
  TopicPartition id;
  NodeIds from, to;
  int64_t bytes = 0, bytes_left = 0;  // for all its new replicas
  std::string waits_for{};            // what keeps it from making progress

  template <class V>
  void fields(V& v) const {
    v.field("topic", id.topic).field("partition", id.partition).field("from", from).field("to", to);
    v.field("bytes", bytes).field("bytes_left", bytes_left);
    v.field("waits_for", waits_for.empty() ? std::nullopt : std::optional(waits_for));
  }
};

/// What one node has.
struct Share {
  Node node;
  int64_t replicas = 0, leaders = 0, bytes = 0;

  template <class V>
  void fields(V& v) const {
    v.field("node", node.id).field("rack", node.rack.empty() ? std::nullopt : std::optional(node.rack));
    v.field("up", node.up).field("drained", node.drained);
    v.field("replicas", replicas).field("leaders", leaders).field("bytes", bytes);
  }
};

struct Plan {
  std::vector<Move> moves;     // they get new replicas, or lose some
  std::vector<Move> reorders;  // they only get another preferred leader
  int64_t elections = 0;       // further partitions, whose preferred leader does not lead
  int64_t under_way = 0;       // earlier moves; the plan starts from their targets
  int64_t fewer_racks = 0;     // partitions that end up in fewer racks
  std::vector<Share> before, after;
  std::vector<std::string> stuck;          // partitions that cannot leave a drained node
  std::vector<std::string> few_replicas;   // topics that are left with fewer replicas than the cluster's default
  int64_t default_replicas = 1;            // that default, as far as there are nodes
  std::vector<std::string> below_min_isr;  // topics that shrink below their min.insync.replicas
  std::vector<std::string> no_spare;       // topics that will need all their replicas for writes with acks=all

  bool changes_nothing() const { return moves.empty() && reorders.empty() && elections == 0; }
  int64_t bytes() const;
  /// How many partitions get another number of replicas.
  int64_t resized() const;

  template <class V>
  void fields(V& v) const {
    v.field("moves", moves).field("bytes", bytes()).field("reorders", reorders).field("elections", elections);
    v.field("under_way", under_way).field("before", before).field("after", after).field("stuck", stuck);
    v.field("fewer_racks", fewer_racks).field("few_replicas", few_replicas).field("default_replicas", default_replicas);
    v.field("below_min_isr", below_min_isr).field("no_spare", no_spare);
  }
};

/// A moving partition counts on its old nodes.
std::vector<Share> shares_of(const Layout& layout);
std::vector<Move> moves_under_way(const Layout& layout);
/// `ids` without those in `others`.
NodeIds except(NodeIds ids, const NodeIds& others);

/// Partitions × nodes that a plan can handle.
inline constexpr size_t kPlanSizeMax = 1'000'000;

/// Plans to balance the cluster or, with `drain`, to move that node's replicas and no others. Either plan also evens
/// out the preferred leaders. spread.h has the goals. Nodes that are down or drained get nothing; those that are only
/// down keep what they have, and so do partitions without a leader.
/// A drain takes a replica from the internal topics if the cluster has no other node for it.
/// With `topics`, it touches only their partitions that have another number of replicas. One that grows keeps all its
/// replicas. One that shrinks gives up those first that are out of sync, or on nodes that are down or drained.
/// Errors: invalid_argument; not_found; policy_violation if there are too few nodes, or a disk is too small.
Result<Plan> plan_moves(Layout layout, const Goal& goal);

/// "`weir topic alter a b --replicas 3`". Of many topics, it has only the first ones.
std::string alter_command(const std::vector<std::string>& topics, int64_t replicas);

}  // namespace weir::manage::moves
