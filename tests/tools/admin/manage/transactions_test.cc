#include "tools/admin/manage/transactions.h"

#include <gtest/gtest.h>

#include "tools/admin/manage/transaction_abort.h"

namespace weir::manage {
namespace {

/// Producer 7 has a transaction open in t-0 from this offset.
OpenWrites open_from(Offset first) { return {{7, {{{"t", 0}, first}}}}; }

Transaction at_coordinator(const char* state, PartitionId partition) {
  return {"id", 7, 3, state, 1, 1000, 60'000, {{{"t", partition}}}};
}

std::string states_of(const std::vector<Transaction>& found) {
  std::string out;
  for (const Transaction& txn : found) out += (out.empty() ? "" : " ") + txn.state;
  return out;
}

TEST(JoinTransactions, AnOngoingOneGetsItsOffsets) {
  const auto found = join_transactions({at_coordinator("Ongoing", 0)}, true, open_from(5), open_from(5));
  ASSERT_EQ(states_of(found), "Ongoing");
  EXPECT_EQ(found[0].partitions[0].first_offset, 5);
  EXPECT_EQ(found[0].abort_command(), "weir transaction abort id");
}

TEST(JoinTransactions, OneThatNoCoordinatorKnowsIsHanging) {
  const auto found = join_transactions({}, true, open_from(5), open_from(5));
  ASSERT_EQ(states_of(found), "Hanging");
  EXPECT_TRUE(check_abortable(found[0]));
  EXPECT_EQ(found[0].abort_command(), "weir transaction abort --topic t --partition 0 --producer 7");
}

TEST(JoinTransactions, SoIsOneThatItsCoordinatorHasLeftBehind) {
  EXPECT_EQ(states_of(join_transactions({at_coordinator("Ongoing", 1)}, true, open_from(5), open_from(5))),
            "Hanging Ongoing");
  EXPECT_EQ(states_of(join_transactions({at_coordinator("CompleteAbort", 0)}, false, open_from(5), open_from(5))),
            "Hanging");
}

TEST(JoinTransactions, OneThatBeganOrEndedMeanwhileIsNotHanging) {
  const std::vector<Transaction> ended = {at_coordinator("CompleteCommit", 0)};
  EXPECT_EQ(states_of(join_transactions(ended, true, open_from(5), {})), "");
  EXPECT_EQ(states_of(join_transactions(ended, true, open_from(5), open_from(9))), "");
  EXPECT_EQ(states_of(join_transactions({}, true, {}, open_from(9))), "");
}

TEST(JoinTransactions, NoPartOfACommitCanBeAborted) {
  for (const PartitionId listed : {0, 1}) {
    const auto found = join_transactions({at_coordinator("PrepareCommit", listed)}, true, open_from(5), open_from(5));
    ASSERT_EQ(states_of(found), "PrepareCommit");
    EXPECT_EQ(check_abortable(found[0]).code(), ErrorCode::policy_violation);
  }
}

TEST(JoinTransactions, WhileACoordinatorIsSilentNothingIsCalledHanging) {
  const auto found = join_transactions({}, false, open_from(5), open_from(5));
  ASSERT_EQ(states_of(found), "Unknown");
  EXPECT_EQ(check_abortable(found[0]).code(), ErrorCode::coordinator_not_available);
}

}  // namespace
}  // namespace weir::manage
