#include "replication/controller/partition_change.h"

#include <gtest/gtest.h>

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

/// Topic "t" on [1, 2, 3] with min.insync.replicas = 2. Nodes 3 and 2 have failed, in this order.
struct ElrWorld : ControllerWorld {
  ElrWorld() {
    replay(bootstrap_records());
    create("t", -1, -1, {{1, 2, 3}});
    set("min.insync.replicas", "2");
    fence(3), fence(2);
  }
  void set(const char* key, const char* value) {
    replay({config_record(ConfigType::topic, "t", key, value)});
    replay(clear_needless_elrs(context()));
  }
};

TEST(Elr, AReplicaThatLeftATooSmallIsrLeadsWhenTheLastMemberFails) {
  ElrWorld w;
  EXPECT_EQ(w.p("t").elr, Ids{2});
  w.fence(1);
  w.beat(3);
  EXPECT_EQ(w.p("t").leader, kNoBroker) << "records were committed without node 3";
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").isr, Ids{2});
  EXPECT_EQ(w.p("t").elr, Ids{1});
  EXPECT_EQ(w.alter_isr(2, "t", {2, 3}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(Elr, ALeaderLearnsOfThemFromTheMetadataOnly) {
  ElrWorld w;
  w.beat(2);
  ASSERT_EQ(w.alter_isr(1, "t", {1, 2}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  EXPECT_EQ(w.alter_isr(1, "t", {1}, w.p("t").leader_epoch, w.p("t").partition_epoch),
            number(ErrorCode::invalid_update_version));
  EXPECT_EQ(w.p("t").elr, Ids{2});
}

TEST(Elr, TheLastMemberMayLoseItsDisk) {
  ElrWorld w;
  w.enlist(1, 2, false, 2);
  w.beat(1);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, 2);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(Elr, AReplicaThatLostRecordsIsNotEligible) {
  ElrWorld replaced;
  replaced.enlist(2, 2, false, 2);
  EXPECT_EQ(replaced.p("t").elr, Ids{});
  ElrWorld damaged;
  wire::AssignReplicasToDirsRequest r;
  r.broker_id = 2;
  r.broker_epoch = damaged.builder.state().broker(2)->epoch;
  r.directories.push_back({kLostDirectory, {{damaged.builder.state().topic("t")->id, {{0}}}}});
  damaged.did(decide(damaged.context(), r));
  EXPECT_EQ(damaged.p("t").elr, Ids{});
}

TEST(Elr, SettingsThatLetThePartitionCommitClearThem) {
  for (const auto& [key, value] : {std::pair{"min.insync.replicas", "1"}, {"weir.flush", "os"}}) {
    ElrWorld w;
    w.set("min.insync.replicas", "3");
    EXPECT_EQ(w.p("t").elr, Ids{2});
    w.set(key, value);
    EXPECT_EQ(w.p("t").elr, Ids{}) << key;
  }
}

TEST(Elr, AnUncleanElectionClearsThem) {
  ElrWorld w;
  w.set("unclean.leader.election.enable", "true");
  w.beat(3);
  w.fence(1);
  EXPECT_EQ(w.p("t").leader, 3);
  EXPECT_EQ(w.p("t").elr, Ids{});
}

TEST(PlanChange, ALeaderStaysWhileItMayAndElseTheFirstReplicaInSyncLeads) {
  const Uuid topic = Uuid::from_random(1, 2);
  const PartitionImage now{.replicas = {1, 2, 3}, .isr = {3, 2, 1}, .leader = 2};
  auto planned = [&](PartitionPlan plan) { return plan_change(now, topic, 4, plan); };
  auto all = [](BrokerId) { return true; };
  auto but = [](BrokerId without) { return [without](BrokerId id) { return id != without; }; };
  EXPECT_FALSE(planned({.may_lead = all}));
  EXPECT_FALSE(planned({.isr = {3, 2, 1}, .may_lead = all}));
  auto shrunk = planned({.isr = {2, 1}, .may_lead = all});
  ASSERT_TRUE(shrunk);
  EXPECT_EQ(shrunk->topic_id, topic);
  EXPECT_EQ(shrunk->partition_id, 4);
  EXPECT_EQ(shrunk->isr, (Ids{2, 1}));
  EXPECT_EQ(shrunk->leader, -2) << "no new leader epoch for a change of the ISR alone";
  auto moved = planned({.may_lead = but(2)});
  ASSERT_TRUE(moved);
  EXPECT_EQ(moved->leader, 1) << "in the order of the assignment";
  EXPECT_FALSE(moved->isr);
  EXPECT_EQ(planned({.isr = {3}, .may_lead = all})->leader, 3);
  EXPECT_EQ(planned({.isr = {3}, .may_lead = but(3)})->leader, kNoBroker) << "1 and 2 may lack records";
  EXPECT_EQ(planned({.may_lead = all, .prefer_first = true})->leader, 1);
  EXPECT_FALSE(planned({.may_lead = but(1), .prefer_first = true}));
  EXPECT_EQ(planned({.isr = {2, 3}, .may_lead = all, .prefer_first = true})->leader, -2);
}

TEST(PlanChange, NoRuleElectsAReplicaInDoubtWithoutAComparisonOfLogs) {
  const auto only = [](Ids ids) { return [ids](BrokerId id) { return std::ranges::count(ids, id) > 0; }; };
  const auto leader = [](const PartitionImage& now, const PartitionPlan& plan) {
    const auto record = plan_change(now, {}, 0, plan);
    return record && record->leader != -2 ? record->leader : now.leader;
  };
  const PartitionImage eligible{.replicas = {1, 2, 3}, .isr = {3}, .elr = {1, 2}, .last_known_elr = {1}};
  const PartitionImage in_sync{.replicas = {1, 2, 3}, .isr = {1, 2, 3}, .last_known_elr = {1}};
  for (const PartitionImage& now : {eligible, in_sync}) {
    EXPECT_EQ(leader(now, {.may_lead = only({1, 2}), .min_isr = 3}), 2);
    EXPECT_EQ(leader(now, {.may_lead = only({1}), .min_isr = 3}), kNoBroker);
    EXPECT_EQ(leader(now, {.may_lead = only({1}), .unclean = true, .min_isr = 3}), kNoBroker);
    EXPECT_EQ(leader(now, {.may_lead = only({}), .may_serve = only({1}), .min_isr = 3}), kNoBroker);
    EXPECT_EQ(leader(now, {.may_lead = only({2}), .doubtful = 2, .min_isr = 3}), kNoBroker);
    EXPECT_EQ(leader(now, {.may_lead = only({1}), .cleared = {1}, .min_isr = 3}), 1);
  }
  EXPECT_EQ(leader(eligible, {.may_lead = only({2}), .incomplete = 2, .min_isr = 3}), kNoBroker);
}

TEST(PlanChange, AReplicaInDoubtCompletesNoMove) {
  const PartitionImage now{.replicas = {2, 1},
                           .isr = {1, 2},
                           .last_known_elr = {2},
                           .adding_replicas = {2},
                           .removing_replicas = {1},
                           .leader = 1};
  const auto all = [](BrokerId) { return true; };
  EXPECT_FALSE(plan_change(now, {}, 0, {.may_lead = all}));
  EXPECT_EQ(plan_change(now, {}, 0, {.may_lead = all, .cleared = {2}})->replicas, Ids{2});
}

TEST(PlanChange, ANewReplicaThatFallsBehindDoesNotStopASmallPartition) {
  const PartitionImage now{.replicas = {1, 2, 3}, .isr = {1, 2}, .leader = 1};
  PartitionImage growing = now;
  growing.adding_replicas = {2, 3};
  const PartitionPlan plan{.isr = {1}, .may_lead = [](BrokerId) { return true; }, .min_isr = 2};
  EXPECT_EQ(plan_change(now, {}, 0, plan)->eligible_leader_replicas, Ids{2});
  EXPECT_FALSE(plan_change(growing, {}, 0, plan)->eligible_leader_replicas);
}

TEST(PlanChange, AnUncleanElectionIsTheLastResort) {
  const PartitionImage now{.replicas = {1, 2, 3}, .isr = {3, 2}, .leader = 3};
  auto but = [](BrokerId without) { return [without](BrokerId id) { return id != without; }; };
  auto clean = plan_change(now, {}, 0, {.may_lead = but(3), .unclean = true});
  ASSERT_TRUE(clean);
  EXPECT_EQ(clean->leader, 2) << "a member of the ISR, though 1 comes first";
  EXPECT_FALSE(clean->isr);
  auto unclean = plan_change(now, {}, 0, {.isr = {3}, .may_lead = but(3), .unclean = true});
  ASSERT_TRUE(unclean);
  EXPECT_EQ(unclean->leader, 1);
  EXPECT_EQ(unclean->isr, Ids{1}) << "the others may have other records";
}

TEST(PlanChange, AnUncleanElectionAvoidsTheReplicaThatLostRecords) {
  const PartitionImage now{.replicas = {1, 2, 3}, .last_known_elr = {1}};
  auto r = plan_change(now, {}, 0, {.may_lead = [](BrokerId) { return true; }, .unclean = true});
  ASSERT_TRUE(r);
  EXPECT_EQ(r->leader, 2);
  EXPECT_EQ(r->isr, Ids{2});
}

}  // namespace
}  // namespace weir::replication
