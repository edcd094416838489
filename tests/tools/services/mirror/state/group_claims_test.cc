#include "tools/services/mirror/state/group_claims.h"

#include <gtest/gtest.h>

namespace weir::mirror {
namespace {

/// One group and one topic, with a coordinator that keeps an offset of the group's own unless the source's has passed
/// it.
struct GroupClaimsTest : testing::Test {
  void commit_here(Offset offset, PartitionId partition = 0) {
    here[partition] = offset;
    own.insert(partition);
  }
  void round() {
    claim = next_claim(claim, last ? &*last : nullptr, source, here);
    last = Sighting{.source = source, .inherited = last ? PartitionOffsets() : here};
    for (const auto& [partition, offset] : source) {
      if (claim && !claim->contested && claim->partitions.contains(partition)) continue;
      last->written[partition] = offset;
      if (own.contains(partition) && here.at(partition) >= offset) continue;
      here[partition] = offset;
      own.erase(partition);
    }
  }
  std::string owner_after_rounds() {
    for (int i = 0; i < 3; ++i) round();
    return !claim ? "source" : claim->contested ? "both" : "here";
  }

  PartitionOffsets source{{0, 10}}, here;
  std::set<PartitionId> own;
  std::optional<GroupClaim> claim;
  std::optional<Sighting> last;
};

TEST_F(GroupClaimsTest, AGroupThatHasMovedEarlyKeepsItsOffsetsHigherOrLower) {
  EXPECT_EQ(owner_after_rounds(), "source");
  for (const Offset offset : {90, 5}) {
    commit_here(offset);
    EXPECT_EQ(owner_after_rounds(), "here");
    EXPECT_EQ(here.at(0), offset);
  }
  source.clear();
  EXPECT_EQ(owner_after_rounds(), "here") << "an offset that expires at the source is no commit";
}

TEST_F(GroupClaimsTest, ACommitAtTheSourceAfterATrialIsContestedUntilItPassesTheTrial) {
  round();
  commit_here(90);
  round();
  source[0] = 40;
  EXPECT_EQ(owner_after_rounds(), "both");
  commit_here(95);
  last.reset();
  EXPECT_EQ(owner_after_rounds(), "both") << "neither a later commit here nor a failover decides it";
  source[0] = 100;
  EXPECT_EQ(owner_after_rounds(), "source");
  EXPECT_EQ(here.at(0), 100);
}

TEST_F(GroupClaimsTest, CommitsOnBothSidesInOneRoundOrInOtherPartitionsAreContested) {
  round();
  commit_here(90, 1);
  source[0] = 11;
  EXPECT_EQ(owner_after_rounds(), "both");
  here.clear();
  own.clear();
  EXPECT_EQ(owner_after_rounds(), "source");
  EXPECT_EQ(here, source);
}

TEST_F(GroupClaimsTest, AStaleCopyAfterAFailoverIsNoClaim) {
  here[0] = 7;
  EXPECT_EQ(owner_after_rounds(), "source");
}

TEST_F(GroupClaimsTest, AnOwnOffsetOfUnknownAgeIsContested) {
  commit_here(90);
  EXPECT_EQ(owner_after_rounds(), "both");
}

TEST(GroupClaimNotes, AreReadAsTheyWereStored) {
  const GroupClaims claims{{{"a/b \xff", "orders"}, {{0, 3}, {{3, 7'000'000'000}}, true}},
                           {{"", "t"}, {{1}, {}, false}}};
  State state{.notes = {{"incident/doubt/t/0", "{}"}}};
  claims_change(state, claims).apply_to(state);
  EXPECT_EQ(stored_claims(state), claims);
  EXPECT_TRUE(claims_change(state, claims).notes.empty());
  claims_change(state, {}).apply_to(state);
  EXPECT_EQ(state.notes.size(), 1U);
}

}  // namespace
}  // namespace weir::mirror
