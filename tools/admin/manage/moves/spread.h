#pragma once
#include <cstddef>
#include <vector>

namespace weir::manage::moves {

/// The replicas of a partition, or its one leader. Nodes, racks and topics are indexes from 0.
struct Demand {
  size_t topic = 0;
  bool sole_replica = false;    // these are also spread by themselves, because their leaders have no choice
  std::vector<size_t> fixed{};  // nodes that it has and keeps
  size_t count = 0;             // how many others it needs
  std::vector<size_t> open{};   // the nodes to choose from: at least `count`, and no fixed ones
  std::vector<size_t> held{};   // at most `count` of those, which it has now
  int price = 1;                // Each node that it does not have now costs this much.
};

/// Chooses `count` nodes for each demand. Of all choices, the result is the best by these goals, in this order: a
/// demand's nodes are in different racks; nodes have even numbers overall, of sole replicas, and of each topic; the sum
/// of prices is low. Evenness is the sum of the squares.
std::vector<std::vector<size_t>> spread(const std::vector<size_t>& rack_of_node, const std::vector<Demand>& demands);

}  // namespace weir::manage::moves
