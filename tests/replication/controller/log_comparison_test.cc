#include "replication/controller/log_comparison.h"

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

/// All three brokers were fenced, the first one last: it is the only member of the ISRs of `t` and `other`.
class ComparedLogs : public ::testing::Test {
 protected:
  ComparedLogs() {
    for (const char* topic : {"t", "other"}) w.create(topic, -1, -1, {{1, 2, 3}});
    for (const BrokerId id : {3, 2, 1}) w.fence(id);
    request.broker_id = 1;
    request.cluster_id = "c";
    request.incarnation_id = Uuid::from_random(1, 2);
    request.log_dirs = w.builder.state().broker(1)->log_dirs;
  }
  void first_returns() {
    w.did(decide(w.context(), request, false));
    w.beat(1);
  }
  void first_returns_in_doubt() {
    request.doubtful_logs = {{"t", 0}};
    first_returns();
  }
  void report(BrokerId id, LeaderEpoch epoch, Offset end, PartitionEpoch behind = 0) {
    w.beat(id);
    wire::BrokerHeartbeatRequest r;
    r.broker_id = id;
    r.broker_epoch = w.builder.state().broker(id)->epoch;
    r.log_extents = {{w.builder.state().topic("t")->id, 0, w.p("t").partition_epoch - behind, epoch, 0, end}};
    w.replay(logs.on_heartbeat(w.context(), r, w.now));
  }

  ControllerWorld w;
  LogComparison logs;
  wire::BrokerRegistrationRequest request;
};

TEST_F(ComparedLogs, TheLongestLeadsOnceAllHaveReported) {
  first_returns_in_doubt();
  EXPECT_EQ(w.p("other").leader, 1);
  report(1, 4, 10);
  report(2, 3, 50);
  report(3, 4, 11, 1);
  EXPECT_EQ(w.p("t").leader, kNoBroker) << "a report about an earlier state does not count";
  report(3, 4, 11);
  EXPECT_EQ(w.p("t").leader, 3);
  EXPECT_EQ(w.p("t").last_known_elr, Ids{});
}

TEST_F(ComparedLogs, TheWaitForAbsentReplicasEndsAndTheElectionCountsAsUnclean) {
  first_returns_in_doubt();
  report(1, 4, 10);
  w.now = w.now + (w.options.recovery_wait - 1ms);
  report(1, 4, 10);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  w.now = w.now + 1ms;
  report(1, 4, 10);
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_EQ(w.p("t").unclean_epoch, w.p("t").leader_epoch);
  EXPECT_EQ(w.p("other").unclean_epoch, 0);
}

TEST_F(ComparedLogs, StaleReplicasNeverWinWithoutTheOneInDoubt) {
  first_returns_in_doubt();
  report(1, 4, 10);
  w.fence(1);
  for (int round = 0; round < 2; ++round, w.now = w.now + w.options.recovery_wait)
    for (const BrokerId id : {2, 3}) report(id, 3, 5);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
}

TEST_F(ComparedLogs, TheDoubtEndsWhenTheLogReachesTheLeaders) {
  for (const BrokerId id : {1, 2}) w.beat(id);
  ASSERT_EQ(w.alter_isr(1, "t", {1, 2}, w.p("t").leader_epoch, w.p("t").partition_epoch), 0);
  w.unheard = {2};
  first_returns_in_doubt();
  EXPECT_EQ(w.p("t").leader, 2);
  report(2, 4, 11);
  report(1, 4, 10);
  EXPECT_TRUE(w.p("t").in_doubt(1));
  report(1, 4, 11);
  EXPECT_FALSE(w.p("t").in_doubt(1));
  EXPECT_EQ(w.p("t").isr, (Ids{1, 2}));
}

TEST_F(ComparedLogs, ALossConcernsItsLogAndAnUncleanElectionTakesTheLongest) {
  request.former_log_dirs = std::exchange(request.log_dirs, {Uuid::from_random(5, 5)});
  request.lost_logs = {{"t", 0}};
  first_returns();
  EXPECT_EQ(w.p("other").leader, 1);
  report(1, 4, 10);
  for (const BrokerId id : {2, 3}) report(id, 4, 5);
  EXPECT_EQ(w.p("t").leader, kNoBroker) << "only an operator accepts a certain loss";
  wire::ElectLeadersRequest unclean;
  unclean.election_type = 1;
  unclean.topic_partitions.reset();
  w.did(decide(w.context(), unclean, logs));
  EXPECT_EQ(w.p("t").leader, 1);
}

}  // namespace
}  // namespace weir::replication
