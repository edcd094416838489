#include "replication/controller/planned_moves.h"

#include <gtest/gtest.h>

#include "replication/controller/reassignment.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

int16_t set_for_broker(ControllerWorld& w, const char* broker, const char* key, const char* value) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigType::broker), broker, {{key, 0, value}}});
  return w.did(decide(w.context(), request)).responses.at(0).error_code;
}

TEST(PlannedMoves, EndWithPreferredLeadersAndWithoutTheirThrottle) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2}, {1, 2}});
  w.did(decide(w.context(),
               wire::AlterPartitionReassignmentsRequest{.topics = {{"t", {{0, Ids{3, 1}}, {1, Ids{2, 1}}}}}}));
  ASSERT_EQ(set_for_broker(w, "", "weir.move.bytes.per.second", "1000"), 0);
  EXPECT_TRUE(finish_planned_moves(w.context(), 10).empty());
  w.alter_isr(1, "t", {1, 2, 3}, w.p("t").leader_epoch, w.p("t").partition_epoch);
  ASSERT_FALSE(w.p("t").reassigning());
  w.restart();
  w.last_choice[3] = MonoTime::max();  // it is silent
  EXPECT_TRUE(finish_planned_moves(w.context(), 10).empty());
  w.last_choice[3] = w.now;  // it has just joined
  w.replay(finish_planned_moves(w.context(), 1));
  EXPECT_TRUE(has_planned_moves(w.builder.state()));
  w.replay(finish_planned_moves(w.context(), 10));
  EXPECT_FALSE(has_planned_moves(w.builder.state()));
  EXPECT_EQ(w.p("t", 0).leader, 3);
  EXPECT_EQ(w.p("t", 1).leader, 2);
}

TEST(PlannedMoves, OtherReassignmentsElectNobody) {
  ControllerWorld w;
  w.create("t", -1, -1, {{1, 2}});
  w.did(decide(w.context(), wire::AlterPartitionReassignmentsRequest{.topics = {{"t", {{0, Ids{2, 1}}}}}}));
  EXPECT_TRUE(finish_planned_moves(w.context(), 10).empty());
}

TEST(PlannedMoves, DrainedBrokersAreIdsThatEndWithTheirRegistration) {
  ControllerWorld w;
  EXPECT_NE(set_for_broker(w, "1", "weir.drained.nodes", "1"), 0);
  for (const char* bad : {"x", "1,x", "-1", "1 2", "99999999999"})
    EXPECT_NE(set_for_broker(w, "", "weir.drained.nodes", bad), 0) << bad;
  ASSERT_EQ(set_for_broker(w, "", "weir.drained.nodes", "3,2"), 0);
  w.did(decide(w.context(), wire::UnregisterBrokerRequest{3}));
  EXPECT_EQ(drained_brokers(w.builder.state()), Ids{2});
  w.did(decide(w.context(), wire::UnregisterBrokerRequest{2}));
  EXPECT_TRUE(w.builder.state().config(ConfigType::broker, "").empty());
}

}  // namespace
}  // namespace weir::replication
