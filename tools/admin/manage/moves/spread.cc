// A minimum-cost flow. Each chosen node is one unit that flows demand → its rack → topic on that node → node → sink.
// Single improvements get close to the optimum quickly; cancelling negative cycles then reaches it.
#include "tools/admin/manage/moves/spread.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace weir::manage::moves {
namespace {

/// Each goal has its own bits, so that no gain in later goals outweighs a loss in an earlier one.
using Cost = __int128;
constexpr Cost kTopicWeight = Cost{1} << 22, kSoleWeight = Cost{1} << 44, kNodeWeight = Cost{1} << 66,
               kRackWeight = Cost{1} << 88;
constexpr size_t kNoArc = SIZE_MAX;

/// Its cost is weight × flow² + price × flow.
struct Arc {
  size_t from, to;
  Cost weight;
  int price = 0, capacity = INT32_MAX, flow = 0;

  Cost next_unit() const { return weight * (2 * flow + 1) + price; }
  Cost last_unit() const { return weight * (2 * flow - 1) + price; }
};

/// One node that one demand may choose, as arcs: into its rack, the choice itself, and the first towards the sink.
struct Choice {
  size_t node, rack_arc, own_arc, topic_arc;
};

class FlowNetwork {
 public:
  FlowNetwork(const std::vector<size_t>& rack_of_node, const std::vector<Demand>& demands) {
    for (const Demand& demand : demands) add_demand(rack_of_node, demand);
    for (size_t d = 0; d < demands.size(); ++d)
      for (size_t n = demands[d].held.size(); n < demands[d].count; ++n) push(*cheapest(choices_[d]), 1);
  }

  /// Moves single units while that helps. The first round looks at racks and topics only, or the first topics would
  /// move as a whole to an empty node.
  void improve() {
    for (const bool locally : {true, false}) {
      for (bool changed = true; changed;) {
        changed = false;
        for (const auto& choices : choices_) changed |= move_one(choices, locally);
      }
    }
  }

  /// Bellman-Ford on the residual network. False if there is no negative cycle, which makes the flow optimal.
  bool cancel_cycles() {
    std::vector<Cost> distance(onward_.size());
    std::vector<size_t> reached_by(onward_.size(), kNoArc);
    for (bool changed = true; changed;) {
      changed = false;
      const auto relax = [&](size_t arc, size_t from, size_t to, Cost cost) {
        if (distance[from] + cost >= distance[to]) return;
        distance[to] = distance[from] + cost;
        reached_by[to] = arc;
        changed = true;
      };
      // Arcs were added from the sink outwards, so each of these loops follows whole paths.
      for (size_t i = 0; i < arcs_.size(); ++i)
        if (const Arc& a = arcs_[i]; a.flow > 0) relax(i, a.to, a.from, -a.last_unit());
      for (size_t i = arcs_.size(); i-- > 0;)
        if (const Arc& a = arcs_[i]; a.flow < a.capacity) relax(i, a.from, a.to, a.next_unit());
      if (changed && push_around_cycles(reached_by)) return true;
    }
    return false;
  }

  std::vector<std::vector<size_t>> chosen() const {
    std::vector<std::vector<size_t>> out(choices_.size());
    for (size_t d = 0; d < out.size(); ++d)
      for (const Choice& choice : choices_[d])
        if (taken(choice)) out[d].push_back(choice.node);
    return out;
  }

 private:
  /// What one more unit costs: in its rack and topic, and in all.
  using Marginal = std::pair<Cost, Cost>;
  static constexpr size_t kSink = 0;

  size_t add_vertex() {
    onward_.push_back(kNoArc);
    return onward_.size() - 1;
  }
  size_t add_arc(const Arc& arc) {
    arcs_.push_back(arc);
    return arcs_.size() - 1;
  }
  /// The vertex that counts the units with this key, and passes them on to `next`.
  size_t counter(Cost weight, std::pair<size_t, size_t> key, size_t next) {
    const auto [it, is_new] = counters_.try_emplace({next, key}, onward_.size());
    if (is_new) onward_.push_back(add_arc({it->second, next, weight}));
    return it->second;
  }

  void add_demand(const std::vector<size_t>& rack_of_node, const Demand& demand) {
    const auto topic_arc = [&](size_t node) {
      size_t vertex = counter(kNodeWeight, {0, node}, kSink);
      if (demand.sole_replica) vertex = counter(kSoleWeight, {1, 0}, vertex);
      const size_t topic = counter(kTopicWeight, {2, demand.topic}, vertex);
      return onward_[topic];
    };
    const size_t source = add_vertex();
    std::map<size_t, size_t> rack_arcs;
    const auto rack_arc = [&](size_t node) {
      const auto [it, is_new] = rack_arcs.try_emplace(rack_of_node[node]);
      if (is_new) it->second = add_arc({source, add_vertex(), kRackWeight});
      return it->second;
    };
    for (const size_t node : demand.fixed) push({node, rack_arc(node), kNoArc, topic_arc(node)}, 1);
    std::vector<Choice>& choices = choices_.emplace_back();
    if (demand.count == 0) return;
    for (const size_t node : demand.open) {
      const bool held = std::ranges::count(demand.held, node) > 0;
      const size_t topic = topic_arc(node), rack = rack_arc(node);
      choices.push_back(
          {node, rack, add_arc({arcs_[rack].to, arcs_[topic].from, 0, held ? 0 : demand.price, 1}), topic});
      if (held) push(choices.back(), 1);
    }
  }

  bool taken(const Choice& choice) const { return arcs_[choice.own_arc].flow > 0; }

  void push(const Choice& choice, int units) {
    arcs_[choice.rack_arc].flow += units;
    if (choice.own_arc != kNoArc) arcs_[choice.own_arc].flow += units;
    for (size_t arc = choice.topic_arc; arc != kNoArc; arc = onward_[arcs_[arc].to]) arcs_[arc].flow += units;
  }

  Marginal marginal(const Choice& choice) const {
    const Cost rack = arcs_[choice.rack_arc].next_unit();
    Cost all = rack + arcs_[choice.own_arc].next_unit();
    for (size_t arc = choice.topic_arc; arc != kNoArc; arc = onward_[arcs_[arc].to]) all += arcs_[arc].next_unit();
    return {rack + arcs_[choice.topic_arc].next_unit(), all};
  }

  const Choice* cheapest(const std::vector<Choice>& choices) const {
    const Choice* best = nullptr;
    for (const Choice& choice : choices)
      if (!taken(choice) && (!best || marginal(choice) < marginal(*best))) best = &choice;
    return best;
  }

  bool move_one(const std::vector<Choice>& choices, bool locally) {
    std::optional<std::pair<const Choice*, const Choice*>> best;
    Marginal best_change;
    for (const Choice& from : choices) {
      if (!taken(from)) continue;
      push(from, -1);
      const Choice* to = cheapest(choices);
      const Marginal before = marginal(from), after = marginal(*to);
      push(from, 1);
      const Marginal change{after.first - before.first, after.second - before.second};
      if ((locally ? change.first : change.second) >= 0 || (best && change >= best_change)) continue;
      best = {&from, to};
      best_change = change;
    }
    if (!best) return false;
    push(*best->first, -1);
    push(*best->second, 1);
    return true;
  }

  /// Every cycle among the arcs by which vertices were last reached is negative. False if there is none.
  bool push_around_cycles(const std::vector<size_t>& reached_by) {
    const auto previous = [&](size_t vertex) {
      return arcs_[reached_by[vertex]].from + arcs_[reached_by[vertex]].to - vertex;
    };
    std::vector<size_t> visited_from(reached_by.size(), SIZE_MAX);
    bool any = false;
    for (size_t start = 0; start < reached_by.size(); ++start) {
      size_t vertex = start;
      for (; reached_by[vertex] != kNoArc && visited_from[vertex] == SIZE_MAX; vertex = previous(vertex))
        visited_from[vertex] = start;
      if (visited_from[vertex] != start) continue;
      any = true;
      size_t at = vertex;
      do {
        Arc& arc = arcs_[reached_by[at]];
        arc.flow += arc.to == at ? 1 : -1;
        at = previous(at);
      } while (at != vertex);
    }
    return any;
  }

  std::vector<Arc> arcs_;
  std::vector<size_t> onward_ = {kNoArc};  // by vertex: a counter's arc towards the sink
  std::map<std::pair<size_t, std::pair<size_t, size_t>>, size_t> counters_;
  std::vector<std::vector<Choice>> choices_;  // by demand
};

}  // namespace

std::vector<std::vector<size_t>> spread(const std::vector<size_t>& rack_of_node, const std::vector<Demand>& demands) {
  FlowNetwork network(rack_of_node, demands);
  network.improve();
  while (network.cancel_cycles()) {
  }
  return network.chosen();
}

}  // namespace weir::manage::moves
