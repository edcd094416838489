#include "replication/partition/repair_state.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

using Action = RepairState::Action;
using Checked = RepairState::LeaderChecked;
using Kind = log::RepairResult::Kind;

/// The replica on node 1. At first it follows node 2, in the ISR.
class Repair : public ::testing::Test {
 protected:
  Action next(Duration later = {}) { return s_.next(facts_, now_ = now_ + later); }
  void rewritten(Kind kind, Offset from = kNoOffset) {
    ASSERT_EQ(next(RepairState::kPollInterval), Action::rewrite);
    s_.step(log::RepairResult{kind, from}, now_);
  }
  void checked(Checked::Result result) {
    ASSERT_EQ(next(), Action::check_leader);
    s_.step(Checked{result, facts_.leader}, now_);
  }
  void left_isr() {
    ASSERT_EQ(next(), Action::leave_isr);
    s_.step(RepairState::LeftIsr{true}, now_);
  }
  void elect(BrokerId leader) {
    ++facts_.leader_epoch;
    facts_.leader = leader;
    facts_.leads = leader == 1;
    facts_.follows = leader != 1;
  }

  RepairState s_;
  RepairState::Facts facts_{.leader = 2, .follows = true, .eligible = true};
  MonoTime now_{0};
};

TEST_F(Repair, OneSegmentIsRewrittenAtATime) {
  facts_.may_rewrite = false;
  EXPECT_EQ(next(), Action::none);
  facts_.may_rewrite = true;
  rewritten(Kind::interrupted);
  EXPECT_EQ(next(), Action::none);
  EXPECT_EQ(next(RepairState::kPollInterval), Action::rewrite);
  EXPECT_EQ(next(1s), Action::none);
}

TEST_F(Repair, MissingRecordsAreProbedForUntilTheyAreProvidedOrDeleted) {
  rewritten(Kind::incomplete, 50);
  for (const bool provided : {false, false, true}) {
    ASSERT_EQ(next(RepairState::kRetryBackoff), Action::probe);
    s_.step(RepairState::Probed{provided, 100}, now_);
    EXPECT_EQ(s_.missing().empty(), provided);
    now_ = now_ + RepairState::kRetryBackoff;
    rewritten(provided ? Kind::incomplete : Kind::interrupted, 70);  // of other segments, as long as it is missing
  }
  facts_.log_start = 71;
  EXPECT_EQ(next(1s), Action::rewrite);
}

TEST_F(Repair, ALogIsEmptiedOnlyOutsideTheIsrAndAfterItsLeaderWasRead) {
  rewritten(Kind::impossible);
  checked(Checked::Result::damaged);
  EXPECT_EQ(next(10s), Action::none);
  elect(3);
  checked(Checked::Result::readable);
  left_isr();
  EXPECT_EQ(next(), Action::none);
  facts_.eligible = false;
  elect(2);
  checked(Checked::Result::readable);
  EXPECT_EQ(next(), Action::empty);
}

TEST_F(Repair, ALateReplicaLeavesTheIsrAgain) {
  rewritten(Kind::impossible);
  checked(Checked::Result::readable);
  left_isr();
  facts_.eligible = false;
  EXPECT_EQ(next(2s), Action::leave_isr) << "the leader may be adding it back";
}

TEST_F(Repair, ALeaderStepsDownOnceAndNotIfItIsAlone) {
  elect(1);
  rewritten(Kind::impossible);
  left_isr();
  facts_.alone = true;  // so the request had no effect
  EXPECT_EQ(next(), Action::wait_for_isr);
  facts_.alone = false;
  now_ = now_ + 5s;
  left_isr();
  elect(2);
  checked(Checked::Result::damaged);
  elect(1);
  EXPECT_EQ(next(5s), Action::none);
}

TEST_F(Repair, AReplicaWithoutFilesLeavesTheIsrFirstAndNeverLeadsForLong) {
  facts_.files_removed = true;
  facts_.may_rewrite = false;
  left_isr();
  checked(Checked::Result::damaged);
  now_ = now_ + 5s;
  elect(1);
  left_isr();
  facts_.eligible = false;
  elect(3);
  checked(Checked::Result::readable);
  EXPECT_EQ(next(), Action::empty);
}

TEST_F(Repair, RemovedFilesEndABackoff) {
  rewritten(Kind::impossible);
  checked(Checked::Result::damaged);
  EXPECT_EQ(next(1s), Action::none);
  facts_.files_removed = true;
  EXPECT_EQ(next(), Action::leave_isr);
}

TEST_F(Repair, AnOnlyReplicaTriesTheSegmentAgainLater) {
  elect(1);
  facts_.alone = true;
  rewritten(Kind::impossible);  // the disk is full, for example
  EXPECT_EQ(next(), Action::wait_for_isr);
  EXPECT_EQ(next(RepairState::kRewriteAgainAfter), Action::wait_for_isr);
  rewritten(Kind::repaired);
}

TEST_F(Repair, UncommittedRecordsAreDroppedOnlyIfTheLeaderIsIntact) {
  rewritten(Kind::incomplete, 50);
  ASSERT_EQ(next(1s), Action::probe);
  s_.step(RepairState::Probed{false, 50}, now_);
  checked(Checked::Result::damaged);
  EXPECT_EQ(next(RepairState::kRecheckAfter), Action::probe) << "the high watermark may have been out of date";
}

}  // namespace
}  // namespace weir::replication
