#include "tools/admin/manage/move_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/util/own_topics.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/spread.h"

namespace weir::manage::moves {
namespace {

bool names_node(const NodeIds& ids, BrokerId id) { return std::ranges::find(ids, id) != ids.end(); }

size_t index_of_node(const Layout& layout, BrokerId id) {
  return static_cast<size_t>(layout.node(id) - layout.nodes.data());
}

size_t racks_with(const Layout& layout, const NodeIds& replicas) {
  std::set<std::string_view> racks;
  for (const BrokerId id : replicas) racks.insert(layout.node(id)->rack);
  return racks.size();
}

/// Translates between a layout and the indexes of spread().
class Planner {
 public:
  Planner(const Layout& layout, std::optional<BrokerId> drain) : layout_(layout), drain_(drain) {
    std::map<std::string, size_t> racks, topics;
    for (const Node& node : layout.nodes) {
      racks_.push_back(racks.try_emplace(node.rack, racks.size()).first->second);
      if (node.up && !node.drained) in_service_.push_back(node.id);
    }
    for (const Partition& p : layout.partitions)
      topics_.push_back(topics.try_emplace(p.id.topic, topics.size()).first->second);
  }

  const NodeIds& in_service() const { return in_service_; }

  /// The replicas of a partition that are to leave their nodes.
  NodeIds leaving(const Partition& p) const {
    NodeIds ids = p.replicas;
    std::erase_if(ids, [&](BrokerId id) { return drain_ ? id != *drain_ : !layout_.node(id)->drained; });
    return ids;
  }
  bool has_room(const Partition& p) const { return except(in_service_, p.replicas).size() >= leaving(p).size(); }

  /// The replicas of every partition. A new replica takes the place of one that leaves.
  std::vector<NodeIds> place_replicas() const {
    std::vector<Demand> demands;
    for (const Partition& p : layout_.partitions) {
      NodeIds fixed = has_room(p) ? except(p.replicas, leaving(p)) : p.replicas;
      if (!drain_) fixed = except(fixed, in_service_);
      if (p.leader == kNoBroker) fixed = p.replicas;
      demands.push_back(demand(demands.size(), fixed, p.replicas.size(), except(in_service_, fixed), p.replicas));
      demands.back().sole_replica = p.replicas.size() == 1;
    }
    const auto chosen = spread(racks_, demands);
    std::vector<NodeIds> out;
    for (size_t i = 0; i < demands.size(); ++i) {
      NodeIds replicas = layout_.partitions[i].replicas;
      const NodeIds wanted = result(demands[i], chosen[i]), added = except(wanted, replicas);
      auto next = added.begin();
      for (BrokerId& id : replicas)
        if (!names_node(wanted, id)) id = *next++;
      out.push_back(std::move(replicas));
    }
    return out;
  }

  /// Puts each partition's preferred leader first.
  void place_leaders(std::vector<NodeIds>& targets) const {
    std::vector<Demand> demands;
    for (const NodeIds& replicas : targets) {
      const Partition& p = layout_.partitions[demands.size()];
      const NodeIds open = except(replicas, except(replicas, in_service_));
      const Node& first = *layout_.node(replicas.front());
      const bool stays = p.leader == kNoBroker || open.empty() || (!first.up && !first.drained);
      demands.push_back(stays ? demand(demands.size(), {first.id}, 1, {}, {})
                              : demand(demands.size(), {}, 1, open, {p.replicas.front()}));
      demands.back().price = replicas == p.replicas ? 2 : 1;  // a partition that moves is disturbed anyway
    }
    const auto chosen = spread(std::vector<size_t>(racks_.size()), demands);
    for (size_t i = 0; i < targets.size(); ++i) {
      const auto leader = std::ranges::find(targets[i], result(demands[i], chosen[i]).front());
      std::rotate(targets[i].begin(), leader, leader + 1);
    }
  }

 private:
  Demand demand(size_t partition, const NodeIds& fixed, size_t total, const NodeIds& open, const NodeIds& now) const {
    Demand d{.topic = topics_[partition], .count = total - fixed.size()};
    for (const BrokerId id : fixed) d.fixed.push_back(index_of_node(layout_, id));
    for (const BrokerId id : open) {
      d.open.push_back(index_of_node(layout_, id));
      if (names_node(now, id)) d.held.push_back(d.open.back());
    }
    return d;
  }
  NodeIds result(const Demand& d, const std::vector<size_t>& chosen) const {
    NodeIds ids;
    for (const auto* part : {&d.fixed, &chosen})
      for (const size_t node : *part) ids.push_back(layout_.nodes[node].id);
    return ids;
  }

  const Layout& layout_;
  const std::optional<BrokerId> drain_;
  NodeIds in_service_;
  std::vector<size_t> racks_, topics_;  // by node; by partition
};

Error refusal_to_plan(const std::string& why) {
  return failed(why + "; nothing was changed", ErrorCode::policy_violation);
}

/// How the cluster can get another node that takes replicas.
std::string way_to_another_node(const Layout& layout, BrokerId drain) {
  for (const Node& node : layout.nodes) {
    if (node.id != drain && !node.up && !node.drained) return fmt::format("Start node {} first", node.id);
    if (node.id != drain && node.up && node.drained) return fmt::format("Run `weir node undrain {}` first", node.id);
  }
  return "Add a node first (`weir cluster add` for a local cluster)";
}

Status check_drain(const Layout& layout, const Planner& planner, BrokerId drain) {
  std::vector<const Partition*> short_of_nodes;
  for (const Partition& p : layout.partitions)
    if (!planner.has_room(p)) short_of_nodes.push_back(&p);
  if (short_of_nodes.empty() && !planner.in_service().empty()) return {};
  std::string why = "it is the only node in service";
  if (!short_of_nodes.empty()) {
    const Partition& p = **std::ranges::min_element(short_of_nodes, {},
                                                    [](auto* q) { return is_unlisted_topic(q->id.topic); });
    why = fmt::format("{} would not keep its replication factor of {}, because no other node can take the replica{}",
                      p.id.to_string(), p.replicas.size(),
                      short_of_nodes.size() > 1 ? fmt::format(" ({} partitions in all)", short_of_nodes.size()) : "");
  }
  return refusal_to_plan(
      fmt::format("node {} cannot be drained: {}. {}", drain, why, way_to_another_node(layout, drain)));
}

Status check_disks(const Plan& plan) {
  for (size_t n = 0; n < plan.after.size(); ++n) {
    const Node& node = plan.after[n].node;
    const int64_t growth = plan.after[n].bytes - plan.before[n].bytes;
    if (node.free_bytes && growth > *node.free_bytes)
      return refusal_to_plan(fmt::format("node {} would get {}, but has only {} free. Make room there, or add a node",
                                         node.id, size_text(growth), size_text(*node.free_bytes)));
  }
  return {};
}

}  // namespace

int64_t Partition::size() const {
  if (const auto led = bytes.find(leader); led != bytes.end()) return led->second;
  int64_t largest = 0;
  for (const auto& [node, size] : bytes) largest = std::max(largest, size);
  return largest;
}

const Node* Layout::node(BrokerId id) const {
  const auto found = std::ranges::find(nodes, id, &Node::id);
  return found == nodes.end() ? nullptr : &*found;
}

int64_t Plan::bytes() const {
  int64_t sum = 0;
  for (const Move& move : moves) sum += move.bytes;
  return sum;
}

NodeIds except(NodeIds ids, const NodeIds& others) {
  std::erase_if(ids, [&](BrokerId id) { return names_node(others, id); });
  return ids;
}

std::vector<Share> shares_of(const Layout& layout) {
  std::vector<Share> out;
  out.reserve(layout.nodes.size());
  for (const Node& node : layout.nodes) out.push_back({node});
  for (const Partition& p : layout.partitions) {
    for (const BrokerId id : p.moves_from.empty() ? p.replicas : p.moves_from) {
      Share& share = out[index_of_node(layout, id)];
      share.replicas++;
      share.bytes += p.size();
    }
    if (layout.node(p.leader)) out[index_of_node(layout, p.leader)].leaders++;
  }
  return out;
}

std::vector<Move> moves_under_way(const Layout& layout) {
  std::vector<Move> out;
  for (const Partition& p : layout.partitions) {
    if (p.moves_from.empty()) continue;
    Move& move = out.emplace_back(Move{p.id, p.moves_from, p.replicas});
    for (const BrokerId id : except(p.replicas, p.moves_from)) {
      const auto copied = p.bytes.find(id);
      move.bytes += p.size();
      if (names_node(p.isr, id)) continue;
      move.bytes_left += std::max<int64_t>(0, p.size() - (copied == p.bytes.end() ? 0 : copied->second));
      if (!layout.node(id)->up) move.waits_for = fmt::format("node {}", id);
    }
    if (p.leader == kNoBroker) move.waits_for = "a leader";
  }
  return out;
}

Status Layout::check_whole() const {
  if (!partial) return {};
  return failed(
      "this needs Describe on every topic, and some are hidden from this user; an administrator grants it "
      "with `weir acl allow`",
      ErrorCode::topic_authorization_failed);
}

Result<Plan> plan_moves(Layout layout, std::optional<BrokerId> drain) {
  TRY(layout.check_whole());
  if (drain && !layout.node(*drain))
    return failed(fmt::format("there is no broker {}; `weir node ls` lists them", *drain), ErrorCode::not_found);
  if (layout.partitions.size() * layout.nodes.size() > kPlanSizeMax)
    return refusal_to_plan(fmt::format(
        "a plan handles at most {} partitions times nodes. Use kafka-reassign-partitions", grouped(kPlanSizeMax)));
  Plan plan;
  plan.before = shares_of(layout);
  if (drain) layout.nodes[index_of_node(layout, *drain)].drained = true;
  const Planner planner(layout, drain);
  if (drain) TRY(check_drain(layout, planner, *drain));
  std::vector<NodeIds> targets = planner.place_replicas();
  planner.place_leaders(targets);

  for (size_t i = 0; i < targets.size(); ++i) {
    Partition& p = layout.partitions[i];
    const NodeIds before = std::exchange(p.replicas, targets[i]);
    const auto added = static_cast<int64_t>(except(p.replicas, before).size());
    const bool moving = !std::exchange(p.moves_from, {}).empty();
    const BrokerId first = p.replicas.front();
    const bool will_lead = p.leader != kNoBroker && layout.node(first)->up &&
                           (added > 0 || moving || names_node(p.isr, first));
    if (before != p.replicas)
      (added > 0 ? plan.moves : plan.reorders)
          .push_back({p.id, before, p.replicas, added * p.size(), added * p.size()});
    else
      plan.elections += !moving && will_lead && p.leader != first;
    plan.under_way += moving;
    plan.fewer_racks += racks_with(layout, p.replicas) < racks_with(layout, before);
    if (!planner.leaving(p).empty()) plan.stuck.push_back(p.id.to_string());
    p.bytes = {{first, p.size()}};
    if (will_lead) p.leader = first;
  }
  plan.after = shares_of(layout);
  TRY(check_disks(plan));
  return plan;
}

}  // namespace weir::manage::moves
