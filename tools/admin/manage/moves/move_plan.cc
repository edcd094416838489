#include "tools/admin/manage/moves/move_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/expected_replicas.h"
#include "base/cluster/own_topics.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/moves/spread.h"
#include "tools/admin/manage/quantities.h"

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
  Planner(const Layout& layout, const Goal& goal) : layout_(layout), goal_(goal) {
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
    if (!goal_.topics.empty()) return {};
    NodeIds ids = p.replicas;
    std::erase_if(ids, [&](BrokerId id) { return goal_.drain ? id != *goal_.drain : !layout_.node(id)->drained; });
    return ids;
  }
  bool has_room(const Partition& p) const { return except(in_service_, p.replicas).size() >= leaving(p).size(); }

  /// Internal topics grow with their cluster by themselves, so they also shrink with it.
  bool shrinks_with_cluster(const Partition& p) const {
    const auto is_away = [](const Node& node) { return !node.up && !node.drained; };
    return goal_.drain && is_internal_topic(p.id.topic) && !has_room(p) && p.leader != kNoBroker &&
           !in_service_.empty() && std::ranges::none_of(layout_.nodes, is_away);
  }
  bool resizes(const Partition& p) const {
    return goal_.topics.contains(p.id.topic) && std::ssize(p.replicas) != goal_.replicas;
  }
  bool may_change(const Partition& p) const { return p.leader != kNoBroker && (goal_.topics.empty() || resizes(p)); }
  /// The nodes that a partition can have at its new size.
  int64_t nodes_for(const Partition& p) const {
    const bool grows = std::ssize(p.replicas) < goal_.replicas;
    return std::ssize(in_service_) + (grows ? std::ssize(except(p.replicas, in_service_)) : 0);
  }

  /// The replicas of every partition. A new replica takes the place of one that leaves.
  std::vector<NodeIds> place_replicas() const {
    std::vector<Demand> demands;
    for (const Partition& p : layout_.partitions) {
      Demand& d = demands.emplace_back(resizes(p) ? demand_to_resize(demands.size()) : demand_to_move(demands.size()));
      d.sole_replica = d.fixed.size() + d.count == 1;
    }
    const auto chosen = spread(racks_, demands);
    std::vector<NodeIds> out;
    for (size_t i = 0; i < demands.size(); ++i) {
      const NodeIds& before = layout_.partitions[i].replicas;
      const NodeIds wanted = result(demands[i], chosen[i]), added = except(wanted, before);
      auto next = added.begin();
      NodeIds& replicas = out.emplace_back();
      for (const BrokerId id : before) {
        if (names_node(wanted, id))
          replicas.push_back(id);
        else if (next != added.end())
          replicas.push_back(*next++);
      }
      replicas.insert(replicas.end(), next, added.end());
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
      const bool stays = !may_change(p) || open.empty() || (!first.up && !first.drained);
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
  Demand demand_to_move(size_t partition) const {
    const Partition& p = layout_.partitions[partition];
    if (shrinks_with_cluster(p))
      return demand(partition, except(p.replicas, leaving(p)), p.replicas.size() - 1, {}, {});
    NodeIds fixed = has_room(p) ? except(p.replicas, leaving(p)) : p.replicas;
    if (!goal_.drain) fixed = except(fixed, in_service_);
    if (!may_change(p)) fixed = p.replicas;
    return demand(partition, fixed, p.replicas.size(), except(in_service_, fixed), p.replicas);
  }
  Demand demand_to_resize(size_t partition) const {
    const Partition& p = layout_.partitions[partition];
    const auto total = static_cast<size_t>(goal_.replicas);
    if (p.replicas.size() < total) return demand(partition, p.replicas, total, except(in_service_, p.replicas), {});
    NodeIds running = except(p.replicas, except(p.replicas, in_service_));
    const NodeIds sound = except(running, except(running, p.isr));
    if (sound.size() >= total) return demand(partition, {}, total, sound, {p.leader});
    running = except(running, sound);
    running.resize(std::min(running.size(), total - sound.size()));
    return demand(partition, sound, total, except(in_service_, sound), running);
  }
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
  const Goal& goal_;
  NodeIds in_service_;
  std::vector<size_t> racks_, topics_;  // by node; by partition
};

Error refusal_to_plan(const std::string& why) {
  return failed(why + "; nothing was changed", ErrorCode::policy_violation);
}

/// How the cluster can get another node that takes replicas.
std::string way_to_another_node(const Layout& layout, std::optional<BrokerId> drain) {
  for (const Node& node : layout.nodes) {
    if (node.id != drain && !node.up && !node.drained) return fmt::format("Start node {} first", node.id);
    if (node.id != drain && node.up && node.drained) return fmt::format("Run `weir node undrain {}` first", node.id);
  }
  return "Add a node first (`weir cluster add` for a local cluster)";
}

/// Each topic once; those of users come first.
std::vector<std::string> topics_of(const std::vector<const Partition*>& partitions) {
  std::vector<std::string> out;
  for (const Partition* p : partitions)
    if (out.empty() || out.back() != p->id.topic) out.push_back(p->id.topic);
  std::ranges::stable_partition(out, [](const std::string& topic) { return !is_unlisted_topic(topic); });
  return out;
}

Status check_drain(const Layout& layout, const Planner& planner, BrokerId drain) {
  std::vector<const Partition*> short_of_nodes;
  for (const Partition& p : layout.partitions)
    if (!planner.has_room(p) && !planner.shrinks_with_cluster(p)) short_of_nodes.push_back(&p);
  if (short_of_nodes.empty() && !planner.in_service().empty()) return {};
  std::string why = "it is the only node in service";
  if (!short_of_nodes.empty()) {
    const Partition& p = **std::ranges::min_element(short_of_nodes, {},
                                                    [](auto* q) { return is_unlisted_topic(q->id.topic); });
    why = fmt::format("{} would not keep its replication factor of {}, because no other node can take the replica{}",
                      p.id.to_string(), p.replicas.size(),
                      short_of_nodes.size() > 1 ? fmt::format(" ({} partitions in all)", short_of_nodes.size()) : "");
  }
  std::string way = way_to_another_node(layout, drain);
  if (!planner.in_service().empty())
    way += ". Or, to shrink the cluster, run " +
           alter_command(topics_of(short_of_nodes), std::ssize(planner.in_service()));
  return refusal_to_plan(fmt::format("node {} cannot be drained: {}. {}", drain, why, way));
}

Status check_goal(const Layout& layout, const Goal& goal) {
  if (goal.topics.empty() ? goal.replicas != 0 : goal.replicas < 1 || goal.drain)
    return usage("topics go with a number of replicas, which is at least 1, and not with a drain");
  if (goal.drain && !layout.node(*goal.drain))
    return failed(fmt::format("there is no broker {}; `weir node ls` lists them", *goal.drain), ErrorCode::not_found);
  std::set<std::string> missing = goal.topics;
  for (const Partition& p : layout.partitions) missing.erase(p.id.topic);
  if (missing.empty()) return {};
  return failed(fmt::format("there is no topic {}; `weir topic ls` lists them", *missing.begin()),
                ErrorCode::not_found);
}

Status check_resize(const Layout& layout, const Planner& planner, int64_t replicas) {
  for (const Partition& p : layout.partitions) {
    if (!planner.resizes(p)) continue;
    if (p.leader == kNoBroker)
      return refusal_to_plan(fmt::format("{} has no leader. Start a node that has it first", p.id.to_string()));
    if (planner.nodes_for(p) < replicas)
      return refusal_to_plan(fmt::format("{} cannot have {}, because only {} can take one. {}", p.id.to_string(),
                                         count_text(replicas, "replica"), count_text(planner.nodes_for(p), "node"),
                                         way_to_another_node(layout, std::nullopt)));
  }
  return {};
}

void note_min_isr(const Layout& layout, const Planner& planner, int64_t replicas, Plan& plan) {
  std::vector<const Partition*> below, tight;
  for (const Partition& p : layout.partitions) {
    const auto min_isr = layout.min_isr.find(p.id.topic);
    if (!planner.resizes(p) || min_isr == layout.min_isr.end()) continue;
    if (replicas < min_isr->second && replicas < std::ssize(p.replicas)) below.push_back(&p);
    if (replicas <= min_isr->second && replicas > 1) tight.push_back(&p);
  }
  plan.below_min_isr = topics_of(below);
  plan.no_spare = topics_of(tight);
}

void note_few_replicas(const Layout& layout, Plan& plan) {
  const int64_t nodes = std::ranges::count(layout.nodes, false, &Node::drained);
  std::vector<const Partition*> few;
  for (const Partition& p : layout.partitions)
    if (std::ssize(p.replicas) < expected_replicas(p.id.topic, layout.default_replicas, nodes)) few.push_back(&p);
  plan.few_replicas = topics_of(few);
  plan.default_replicas = std::min(layout.default_replicas, nodes);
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

int64_t Plan::resized() const {
  return std::ranges::count_if(moves, [](const Move& move) { return move.from.size() != move.to.size(); });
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

std::string alter_command(const std::vector<std::string>& topics, int64_t replicas) {
  constexpr ptrdiff_t kNamedMax = 30;
  const auto end = topics.begin() + std::min(kNamedMax, std::ssize(topics));
  return fmt::format("`weir topic alter {} --replicas {}`{}", fmt::join(topics.begin(), end, " "), replicas,
                     end == topics.end() ? "" : fmt::format(", and the same for {} more", topics.end() - end));
}

Result<Plan> plan_moves(Layout layout, const Goal& goal) {
  TRY(layout.check_whole());
  TRY(check_goal(layout, goal));
  if (layout.partitions.size() * layout.nodes.size() > kPlanSizeMax)
    return refusal_to_plan(fmt::format(
        "a plan handles at most {} partitions times nodes. Use kafka-reassign-partitions", grouped(kPlanSizeMax)));
  Plan plan;
  plan.before = shares_of(layout);
  if (goal.drain) layout.nodes[index_of_node(layout, *goal.drain)].drained = true;
  const Planner planner(layout, goal);
  if (goal.drain) TRY(check_drain(layout, planner, *goal.drain));
  TRY(check_resize(layout, planner, goal.replicas));
  note_min_isr(layout, planner, goal.replicas, plan);
  std::vector<NodeIds> targets = planner.place_replicas();
  planner.place_leaders(targets);

  for (size_t i = 0; i < targets.size(); ++i) {
    Partition& p = layout.partitions[i];
    const bool may_change = planner.may_change(p);
    const NodeIds before = std::exchange(p.replicas, targets[i]);
    const auto added = static_cast<int64_t>(except(p.replicas, before).size());
    const bool moving = !std::exchange(p.moves_from, {}).empty();
    const BrokerId first = p.replicas.front();
    const bool will_lead = may_change && layout.node(first)->up && (added > 0 || moving || names_node(p.isr, first));
    if (before != p.replicas)
      (added > 0 || p.replicas.size() < before.size() ? plan.moves : plan.reorders)
          .push_back({p.id, before, p.replicas, added * p.size(), added * p.size()});
    else
      plan.elections += !moving && will_lead && p.leader != first;
    plan.under_way += moving;
    plan.fewer_racks += racks_with(layout, p.replicas) < std::min(racks_with(layout, before), p.replicas.size());
    if (!planner.leaving(p).empty()) plan.stuck.push_back(p.id.to_string());
    p.bytes = {{first, p.size()}};
    if (will_lead) p.leader = first;
  }
  plan.after = shares_of(layout);
  note_few_replicas(layout, plan);
  TRY(check_disks(plan));
  return plan;
}

}  // namespace weir::manage::moves
