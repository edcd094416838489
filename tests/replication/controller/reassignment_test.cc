#include "replication/controller/reassignment.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

struct Reassignment : testing::Test {
  Reassignment() { w.create("t", -1, -1, {{1, 2}}); }
  int16_t move_to(std::optional<Ids> replicas, bool may_resize = true) {
    wire::AlterPartitionReassignmentsRequest r;
    r.allow_replication_factor_change = may_resize;
    r.topics.push_back({"t", {{0, std::move(replicas)}}});
    return w.did(decide(w.context(), r)).responses.at(0).partitions.at(0).error_code;
  }
  int16_t set_isr(Ids isr) {
    return w.alter_isr(w.p("t").leader, "t", std::move(isr), w.p("t").leader_epoch, w.p("t").partition_epoch);
  }
  ControllerWorld w{4};
};

TEST_F(Reassignment, KeepsTheReplicationFactorIfAskedTo) {
  EXPECT_EQ(move_to(Ids{1, 2, 3}, false), number(ErrorCode::invalid_replication_factor));
  EXPECT_EQ(move_to(Ids{1, 3}, false), 0);
  EXPECT_EQ(move_to(Ids{1, 4}, false), 0) << "the replica that is being removed does not count";
}

TEST_F(Reassignment, ANewTargetReplacesTheOldOne) {
  ASSERT_EQ(move_to(Ids{1, 3}), 0);
  ASSERT_EQ(move_to(Ids{1, 4}), 0);
  const auto
      listed = w.did(decide(w.context(), wire::ListPartitionReassignmentsRequest{})).topics.at(0).partitions.at(0);
  EXPECT_EQ(listed.adding_replicas, Ids{4});
  EXPECT_TRUE(std::ranges::is_permutation(listed.removing_replicas, Ids{2, 3}));
  ASSERT_EQ(set_isr({1, 2, 4}), number(ErrorCode::new_leader_elected)) << "the end of a move raises the epoch";
  EXPECT_EQ(w.p("t").replicas, (Ids{1, 4}));
  EXPECT_EQ(move_to(std::nullopt), number(ErrorCode::no_reassignment_in_progress));
}

TEST_F(Reassignment, IsNotCancelledWhileOnlyNewReplicasAreInSync) {
  ASSERT_EQ(move_to(Ids{3, 4}), 0);
  ASSERT_EQ(set_isr({1, 2, 3}), 0);
  for (BrokerId id : {1, 2}) w.fence(id);
  ASSERT_EQ(w.p("t").isr, Ids{3});
  EXPECT_EQ(move_to(std::nullopt), number(ErrorCode::invalid_replica_assignment));
  w.beat(1);
  ASSERT_EQ(set_isr({3, 1}), 0);
  EXPECT_EQ(move_to(std::nullopt), 0);
  EXPECT_EQ(w.p("t").leader, 1);
  EXPECT_TRUE(std::ranges::is_permutation(w.p("t").replicas, Ids{1, 2}));
}

}  // namespace
}  // namespace weir::replication
