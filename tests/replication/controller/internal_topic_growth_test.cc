#include "replication/controller/internal_topic_growth.h"

#include <gtest/gtest.h>

#include "base/cluster/own_topics.h"
#include "replication/controller/reassignment.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

void report_factor(ControllerWorld& w, const Ids& brokers, int32_t factor) {
  for (BrokerId id : brokers) w.sessions.find(id)->internal_topics = {{kTransactionsTopic, factor, 2}};
}

/// Returns whether something was postponed.
bool grow_once(ControllerWorld& w) {
  const TopicGrowth growth = grow_internal_topics(w.context(), w.sessions);
  w.replay(growth.records);
  return growth.postponed;
}

TEST(InternalTopicGrowth, GoesAsFarAsTheBrokersAllow) {
  ControllerWorld w(4);
  for (const char* topic : {kTransactionsTopic, "__weir_jobs", "orders"}) w.create(topic, -1, -1, {{1}});
  const auto min_isr = [&] {
    return w.builder.state().config(ConfigType::topic, kTransactionsTopic).at("min.insync.replicas");
  };
  w.replay({wire::ConfigRecord{2, kTransactionsTopic, "min.insync.replicas", "1"}});
  report_factor(w, {1, 2, 3, 4}, 4);
  for (BrokerId id : {3, 4}) w.fence(id);
  EXPECT_FALSE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic).adding_replicas, Ids{2});
  EXPECT_EQ(min_isr(), "2");
  for (const char* topic : {kTransactionsTopic, "__weir_jobs"})
    ASSERT_EQ(w.alter_isr(1, topic, {1, 2}, w.p(topic).leader_epoch, w.p(topic).partition_epoch), 0);
  for (BrokerId id : {3, 4}) w.beat(id);
  EXPECT_FALSE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic).replicas, (Ids{1, 2, 3, 4}));
  EXPECT_EQ(w.p("__weir_jobs").replicas, (Ids{1, 2, 3}));
  EXPECT_EQ(w.p("orders").replicas, Ids{1});
  EXPECT_EQ(min_isr(), "2");
}

TEST(InternalTopicGrowth, WaitsForTheSettingsOfEveryBrokerAndTakesTheSmallest) {
  ControllerWorld w;
  w.create(kTransactionsTopic, -1, -1, {{1}, {1}});
  report_factor(w, {1, 2}, 3);
  EXPECT_TRUE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic).replicas, Ids{1});
  report_factor(w, {3}, 2);
  EXPECT_FALSE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic, 0).replicas, (Ids{1, 2}));
  EXPECT_EQ(w.p(kTransactionsTopic, 1).replicas, (Ids{1, 3}));
}

TEST(InternalTopicGrowth, WaitsForAnOperatorsReassignment) {
  ControllerWorld w;
  w.create(kTransactionsTopic, -1, -1, {{1}, {1}});
  report_factor(w, {1, 2, 3}, 3);
  wire::AlterPartitionReassignmentsRequest move;
  move.topics.push_back({kTransactionsTopic, {{0, Ids{2}}}});
  w.did(decide(w.context(), move));
  const PartitionImage moving = w.p(kTransactionsTopic);
  EXPECT_TRUE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic), moving);
  EXPECT_EQ(w.p(kTransactionsTopic, 1).replicas, Ids{1});
  w.alter_isr(1, kTransactionsTopic, {1, 2}, moving.leader_epoch, moving.partition_epoch);
  EXPECT_FALSE(grow_once(w));
  EXPECT_EQ(w.p(kTransactionsTopic).replicas, (Ids{2, 1, 3}));
}

}  // namespace
}  // namespace weir::replication
