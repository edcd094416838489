#include "tools/drill/transaction_load.h"

#include <gtest/gtest.h>

namespace weir::drill {
namespace {

const std::vector<Outcome> kOutcomes{Outcome::committed, Outcome::aborted, Outcome::unknown, Outcome::committed};

TEST(JudgeTransactions, OneWhoseCommitFailedMayBeThereOrNot) {
  EXPECT_TRUE(judge_transactions(kOutcomes, {{0, 3}, {0, 3}}).ok());
  EXPECT_TRUE(judge_transactions(kOutcomes, {{0, 2, 3}, {0, 2, 3}}).ok());
}

TEST(JudgeTransactions, FindsEachKindOfViolation) {
  EXPECT_EQ(judge_transactions(kOutcomes, {{0}, {0}}).lost, 1);
  EXPECT_EQ(judge_transactions(kOutcomes, {{0, 1, 3}, {0, 1, 3}}).aborted_seen, 1);
  EXPECT_EQ(judge_transactions(kOutcomes, {{0, 2, 3}, {0, 3}}).partial, 1);
  EXPECT_EQ(judge_transactions(kOutcomes, {{0, 0, 3}, {0, 3, 9}}).out_of_order, 2);
}

}  // namespace
}  // namespace weir::drill
