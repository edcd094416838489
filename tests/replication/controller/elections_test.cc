#include "replication/controller/elections.h"

#include <gtest/gtest.h>

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

TEST(Election, OnRequest) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  auto elect = [&](int8_t type) {
    wire::ElectLeadersRequest r;
    r.election_type = type;
    r.topic_partitions = {{{"t", {0}}}};
    return w.did(decide(w.context(), r)).replica_election_results[0].partition_result[0].error_code;
  };
  EXPECT_EQ(elect(0), number(ErrorCode::election_not_needed));
  EXPECT_EQ(elect(1), number(ErrorCode::election_not_needed));
  w.fence(1);
  EXPECT_EQ(elect(0), number(ErrorCode::preferred_leader_not_available));
  w.beat(1);
  w.alter_isr(2, "t", {1, 2, 3}, 1, 1);
  EXPECT_EQ(elect(0), 0);
  EXPECT_EQ(w.p("t").leader, 1);
  for (BrokerId b : {1, 2, 3}) w.fence(b);
  EXPECT_EQ(elect(1), number(ErrorCode::eligible_leaders_not_available));
  w.beat(2);
  EXPECT_EQ(w.p("t").leader, kNoBroker);
  EXPECT_EQ(elect(1), 0);
  EXPECT_EQ(w.p("t").leader, 2);
}

TEST(Election, OfAllPartitionsTellsOnlyOfThoseThatNeededOne) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2}, {2, 1}});
  w.fence(1);
  w.beat(1);
  ASSERT_EQ(w.alter_isr(2, "t", {1, 2}, 1, 1), 0);
  wire::ElectLeadersRequest r;
  r.topic_partitions.reset();
  const auto results = w.did(decide(w.context(), r)).replica_election_results;
  ASSERT_EQ(results.size(), 1u);
  ASSERT_EQ(results[0].partition_result.size(), 1u);
  EXPECT_EQ(results[0].partition_result[0].partition_id, 0);
  EXPECT_EQ(w.p("t", 0).leader, 1);
}

TEST(Election, ThePreferredLeaderIsElectedOnlyInSync) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2, 3}});
  w.fence(1);
  w.beat(1);
  wire::ElectLeadersRequest r;
  r.topic_partitions = {{{"t", {0, 1}}, {"u", {0}}}};
  auto results = w.did(decide(w.context(), r)).replica_election_results;
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[0].partition_result.at(0).error_code, number(ErrorCode::preferred_leader_not_available));
  EXPECT_EQ(results[0].partition_result.at(1).error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(results[1].partition_result.at(0).error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(w.p("t").leader, 2);
  r.election_type = 2;
  EXPECT_EQ(w.did(decide(w.context(), r)).error_code, number(ErrorCode::invalid_request));
}

}  // namespace
}  // namespace weir::replication
