#include "tools/admin/manage/moves/move_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "base/util/rng.h"
#include "tools/admin/manage/moves/moves.h"

namespace weir::manage::moves {
namespace {

Layout layout_of(int nodes, const std::vector<NodeIds>& partitions = {}) {
  Layout layout;
  for (BrokerId id = 1; id <= nodes; ++id) layout.nodes.push_back({id});
  for (const NodeIds& ids : partitions)
    layout.partitions.push_back(
        {{"t", static_cast<PartitionId>(layout.partitions.size())}, ids, ids[0], ids, {}, {{ids[0], 100}}});
  return layout;
}

/// Topics of up to three replicas, anywhere on the first `used` nodes.
Layout random_layout(SplitMix64& random, int nodes, int used) {
  Layout layout = layout_of(nodes);
  for (uint64_t topic = 1 + random.below(8); topic > 0; --topic) {
    const size_t factor = 1 + random.below(3);
    for (auto p = static_cast<PartitionId>(random.below(12)); p >= 0; --p) {
      NodeIds ids;
      while (ids.size() < factor) {
        const auto id = static_cast<BrokerId>(1 + random.below(static_cast<uint64_t>(used)));
        if (std::ranges::count(ids, id) == 0) ids.push_back(id);
      }
      layout.partitions.push_back({{(topic == 1 ? "__t" : "t") + std::to_string(topic), p}, ids, ids[0], ids});
    }
  }
  return layout;
}

Layout after_plan(Layout layout, const Plan& plan) {
  for (const auto* list : {&plan.moves, &plan.reorders}) {
    for (const Move& move : *list) {
      Partition& p = *std::ranges::find(layout.partitions, move.id, &Partition::id);
      EXPECT_EQ(move.from, p.replicas);
      EXPECT_EQ(std::set(move.to.begin(), move.to.end()).size(), move.from.size());
      p.replicas = p.isr = move.to;
      p.leader = move.to[0];
    }
  }
  return layout;
}

/// The difference between the nodes with the most and the fewest.
int64_t gap_of(const std::vector<Share>& shares, int64_t Share::*count) {
  const auto [least, most] = std::ranges::minmax(shares, {}, count);
  return most.*count - least.*count;
}

TEST(MovePlan, ANodeIsNotEmptyWhileAReplicaLeavesItOrArrives) {
  Layout layout = layout_of(3, {{2}});
  layout.partitions[0].moves_from = {1};
  EXPECT_EQ(check_empty(layout, 1).code(), ErrorCode::policy_violation);
  EXPECT_EQ(check_empty(layout, 2).code(), ErrorCode::policy_violation);
  EXPECT_TRUE(check_empty(layout, 3).ok());
  layout.partial = true;
  EXPECT_FALSE(check_empty(layout, 3).ok()) << "it may have replicas of hidden topics";
}

TEST(MovePlan, BalancingIsEvenOverallAndForEachTopicAndThenHasNothingToDo) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    SplitMix64 random(seed);
    const int used = 3 + static_cast<int>(random.below(3));
    const Layout before = random_layout(random, used + static_cast<int>(random.below(3)), used);
    const Plan plan = *plan_moves(before, {});
    const Layout after = after_plan(before, plan);
    EXPECT_LE(gap_of(shares_of(after), &Share::replicas), 1);
    EXPECT_LE(gap_of(shares_of(after), &Share::leaders), 1);
    EXPECT_EQ(gap_of(plan.after, &Share::leaders), gap_of(shares_of(after), &Share::leaders));
    std::map<std::string, Layout> topics;
    for (const Partition& p : after.partitions)
      topics.try_emplace(p.id.topic, Layout{after.nodes, {}}).first->second.partitions.push_back(p);
    for (const auto& [name, topic] : topics) {
      EXPECT_LE(gap_of(shares_of(topic), &Share::replicas), 1) << name;
      EXPECT_LE(gap_of(shares_of(topic), &Share::leaders), 2) << name;
    }
    EXPECT_TRUE(plan_moves(after, {})->changes_nothing());
  }
}

TEST(MovePlan, BalancingUsesAsManyRacksAsPossible) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    SplitMix64 random(seed);
    Layout layout = random_layout(random, 6, 5);
    std::set<std::string> racks;
    for (Node& node : layout.nodes) racks.insert(node.rack = std::to_string(random.below(3)));
    for (const Partition& p : after_plan(layout, *plan_moves(layout, {})).partitions) {
      std::set<std::string> used;
      for (const BrokerId id : p.replicas) used.insert(layout.node(id)->rack);
      EXPECT_EQ(used.size(), std::min(p.replicas.size(), racks.size())) << seed;
    }
  }
}

TEST(MovePlan, ADrainMovesTheReplicasOfThatNodeAndNoOthers) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    SplitMix64 random(seed);
    const Layout uneven = random_layout(random, 4, 4);
    const Layout before = after_plan(uneven, *plan_moves(uneven, {}));
    const Plan plan = *plan_moves(before, {.drain = 4});
    for (const Move& move : plan.moves) EXPECT_EQ(except(move.from, move.to), NodeIds{4});
    std::vector<Share> shares = shares_of(after_plan(before, plan));
    EXPECT_EQ(shares.back().replicas + shares.back().leaders, 0);
    shares.pop_back();
    EXPECT_LE(gap_of(shares, &Share::replicas), 1);
    EXPECT_LE(gap_of(shares, &Share::leaders), 1);
  }
}

TEST(MovePlan, ANewNodeGetsItsShareAndNothingElseMoves) {
  const Plan plan = *plan_moves(layout_of(4, {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {1, 3, 2}}), {});
  EXPECT_EQ(plan.moves.size(), 3u);
  EXPECT_EQ(plan.bytes(), 300);
  EXPECT_TRUE(plan.reorders.empty());
  for (const Share& share : plan.after)
    EXPECT_EQ(std::tuple(share.replicas, share.leaders, share.bytes), std::tuple(3, 1, 300));
}

TEST(MovePlan, ADrainStaysInTheRack) {
  Layout layout = layout_of(4, {{1, 2}, {2, 1}, {3, 2}});
  for (Node& node : layout.nodes) node.rack = node.id == 1 || node.id == 3 ? "a" : "b";
  const Plan plan = *plan_moves(layout, {.drain = 2});
  EXPECT_EQ(plan.after[3].replicas, 3);
  EXPECT_EQ(plan.fewer_racks, 0);
  layout.nodes[3].up = false;
  EXPECT_EQ(plan_moves(layout, {.drain = 2})->fewer_racks, 3);
}

TEST(MovePlan, NodesThatAreDownOrDrainedGetNothing) {
  Layout layout = layout_of(5, {{1, 2}, {1, 2}, {1, 2}, {3, 1}, {4, 1}});
  layout.nodes[2].up = false;
  layout.nodes[3].drained = true;
  const Layout after = after_plan(layout, *plan_moves(layout, {}));
  EXPECT_EQ(after.partitions[3].replicas[0], 3);
  const std::vector<Share> shares = shares_of(after);
  EXPECT_EQ(std::tuple(shares[2].replicas, shares[3].replicas, shares[4].replicas), std::tuple(1, 0, 3));
}

TEST(MovePlan, ADeadNodeCanBeDrainedOfAllThatHasALeader) {
  Layout layout = layout_of(3, {{1, 3}, {3}});
  layout.nodes[2].up = false;
  layout.partitions[1].leader = kNoBroker;
  const Plan plan = *plan_moves(layout, {.drain = 3});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].to, (NodeIds{1, 2}));
  EXPECT_THAT(plan.stuck, testing::ElementsAre("t-1"));
}

TEST(MovePlan, MovesUnderWayAreKeptAndPreferredLeadersElected) {
  Layout layout = layout_of(2, {{1}, {2}});
  layout.partitions[1] = {{"t", 1}, {2}, 1, {1}, {1}, {{1, 100}, {2, 40}}};
  const Plan plan = *plan_moves(layout, {});
  EXPECT_TRUE(plan.changes_nothing());
  EXPECT_EQ(plan.under_way, 1);
  EXPECT_EQ(moves_under_way(layout).at(0).bytes_left, 60);
  layout = layout_of(2, {{1, 2}, {2, 1}});
  layout.partitions[1].leader = 1;
  EXPECT_EQ(plan_moves(layout, {})->elections, 1);
}

TEST(MovePlan, ARefusalNamesTheNextStep) {
  const auto refusal = [](const Layout& layout, BrokerId node) {
    return plan_moves(layout, {.drain = node}).error().detail;
  };
  using testing::HasSubstr;
  EXPECT_THAT(refusal(layout_of(3, {{1, 2, 3}}), 3), testing::AllOf(HasSubstr("t-0"), HasSubstr("`weir cluster add`")));
  EXPECT_THAT(refusal(layout_of(1), 1), HasSubstr("only node"));
  EXPECT_THAT(refusal(layout_of(1), 7), HasSubstr("`weir node ls`"));
  Layout layout = layout_of(4, {{1, 2, 3}});
  layout.nodes[3] = {.id = 4, .up = false};
  EXPECT_THAT(refusal(layout, 3), HasSubstr("Start node 4"));
  layout.nodes[3] = {.id = 4, .drained = true};
  EXPECT_THAT(refusal(layout, 3), HasSubstr("`weir node undrain 4`"));
  layout.nodes[3] = {.id = 4, .free_bytes = 99};
  EXPECT_THAT(refusal(layout, 3), HasSubstr("only 99 B free"));
}

TEST(MovePlan, AnotherNumberOfReplicasTouchesOnlyItsTopicAndCopiesNoMoreThanItMust) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    SplitMix64 random(seed);
    Layout layout = random_layout(random, 5, 4);
    for (Node& node : layout.nodes) node.rack = std::to_string(node.id % 3);
    const Goal goal{.topics = {"__t1"}, .replicas = 1 + static_cast<int64_t>(random.below(5))};
    const Plan plan = *plan_moves(layout, goal);
    EXPECT_TRUE(plan.reorders.empty());
    for (const Move& move : plan.moves) {
      EXPECT_EQ(move.id.topic, "__t1");
      EXPECT_TRUE(except(move.from, move.to).empty() || except(move.to, move.from).empty());
      std::ranges::find(layout.partitions, move.id, &Partition::id)->replicas = move.to;
    }
    for (const Partition& p : layout.partitions) {
      if (p.id.topic != "__t1") continue;
      EXPECT_EQ(std::ssize(std::set(p.replicas.begin(), p.replicas.end())), goal.replicas);
    }
    EXPECT_EQ(plan.fewer_racks, 0);
    EXPECT_TRUE(plan_moves(layout, goal)->changes_nothing());
  }
}

TEST(MovePlan, NewReplicasGoToOtherRacksAndShareTheLeaders) {
  Layout layout = layout_of(3, {{1}, {1}});
  for (Node& node : layout.nodes) node.rack = node.id == 3 ? "b" : "a";
  const Plan plan = *plan_moves(layout, {.topics = {"t"}, .replicas = 2});
  EXPECT_EQ(plan.bytes(), 200);
  EXPECT_EQ(std::tuple(plan.after[1].replicas, plan.after[2].replicas, plan.after[2].leaders), std::tuple(0, 2, 1));
}

TEST(MovePlan, ATopicThatShrinksKeepsTheReplicasThatAreInSyncAndInService) {
  const auto kept = [](const Layout& layout) {
    const NodeIds to = plan_moves(layout, {.topics = {"t"}, .replicas = 2})->moves.at(0).to;
    return std::set(to.begin(), to.end());
  };
  Layout layout = layout_of(4, {{1, 2, 3}});
  layout.partitions[0].isr = {1, 3};
  EXPECT_EQ(kept(layout), (std::set{1, 3}));
  layout.nodes[0].drained = true;
  EXPECT_EQ(kept(layout), (std::set{2, 3}));
  layout.nodes[1].up = false;
  EXPECT_EQ(kept(layout), (std::set{3, 4}));
}

TEST(MovePlan, AnotherNumberOfReplicasNeedsNodesALeaderAndRoom) {
  using testing::HasSubstr;
  const auto refusal = [](const Layout& layout, const Goal& goal) { return plan_moves(layout, goal).error().detail; };
  const Goal three{.topics = {"t"}, .replicas = 3};
  EXPECT_THAT(refusal(layout_of(2, {{1}}), three), HasSubstr("only 2 nodes"));
  EXPECT_THAT(refusal(layout_of(3), three), HasSubstr("no topic t"));
  EXPECT_THAT(refusal(layout_of(3, {{1}}), {.topics = {"t"}}), HasSubstr("at least 1"));
  Layout layout = layout_of(3, {{1}});
  layout.nodes[2].free_bytes = 99;
  EXPECT_THAT(refusal(layout, three), HasSubstr("only 99 B free"));
  layout.nodes[2].up = false;
  EXPECT_THAT(refusal(layout, three), HasSubstr("Start node 3"));
  layout.partitions[0].leader = kNoBroker;
  EXPECT_THAT(refusal(layout, three), HasSubstr("no leader"));
  EXPECT_THAT(refusal(layout_of(3, {{1, 2, 3}}), {.drain = 3}), HasSubstr("`weir topic alter t --replicas 2`"));
}

TEST(MovePlan, InternalTopicsShrinkWithTheClusterUnlessANodeIsOnlyDown) {
  Layout layout = layout_of(3, {{3, 1, 2}, {1, 3}});
  layout.partitions[0].id.topic = "__consumer_offsets";
  const Plan plan = *plan_moves(layout, {.drain = 3});
  EXPECT_EQ(std::tuple(plan.moves.size(), plan.resized(), plan.after[2].replicas), std::tuple(2U, 1, 0));
  EXPECT_EQ(plan_moves(layout, {})->resized(), 0);
  layout.nodes.push_back({.id = 4, .up = false});
  EXPECT_THAT(plan_moves(layout, {.drain = 3}).error().detail, testing::HasSubstr("Start node 4"));
}

TEST(MovePlan, ItNamesTopicsWithFewReplicasOrTooFewForTheirMinimum) {
  using Names = std::vector<std::string>;
  Layout layout = layout_of(3, {{1, 2, 3}, {1, 2}});
  EXPECT_EQ(plan_moves(layout, {})->few_replicas, Names{});
  layout.default_replicas = 5;
  layout.min_isr["t"] = 2;
  EXPECT_EQ(plan_moves(layout, {})->few_replicas, Names{"t"});
  EXPECT_EQ(plan_moves(layout, {})->default_replicas, 3);
  const auto with = [&](int64_t replicas) {
    const Plan plan = *plan_moves(layout, {.topics = {"t"}, .replicas = replicas});
    return std::tuple(plan.few_replicas.size(), plan.no_spare.size(), plan.below_min_isr.size());
  };
  EXPECT_EQ(with(3), std::tuple(0U, 0U, 0U));
  EXPECT_EQ(with(2), std::tuple(1U, 1U, 0U));
  EXPECT_EQ(with(1), std::tuple(1U, 0U, 1U));
}

TEST(MovePlan, AThrottleIsARateOrOff) {
  const std::map<std::string, int64_t> good = {{"50MiB", 50 << 20}, {"50 mib/s", 50 << 20}, {"1.5GB", 1'500'000'000},
                                               {"2k", 2048},        {"8000", 8000},         {"off", kNoThrottle}};
  for (const auto& [text, rate] : good) EXPECT_EQ(*parse_throttle(text), rate) << text;
  for (const char* bad : {"", "/s", "0", "50", "-5MiB", "MiB", "5Mbit", "inf", "nan", "1e9", "9999999999GiB"})
    EXPECT_EQ(parse_throttle(bad).code(), ErrorCode::invalid_argument) << bad;
}

}  // namespace
}  // namespace weir::manage::moves
