#include "tools/drill/fault_watch.h"

#include <gtest/gtest.h>

namespace weir::drill {
namespace {

using Change = FaultWatch::Change;

TEST(FaultWatch, ALeaderThatMovesIsNotAFault) {
  FaultWatch watch;
  EXPECT_EQ(watch.step({.leaders = {1, 2}}, 0), Change::none);
  EXPECT_EQ(watch.step({.leaders = {2, 2}}, 10), Change::none);
  EXPECT_FALSE(watch.in_fault());
}

TEST(FaultWatch, AFaultLastsUntilEverythingWorksAgain) {
  FaultWatch watch;
  watch.step({.leaders = {1, 2}}, 0);
  EXPECT_EQ(watch.step({.leaders = {1, 2}, .silent = true}, 10), Change::began);
  EXPECT_EQ(watch.fault(), "acknowledgements stop");
  EXPECT_EQ(watch.step({.leaders = {2, 2}, .trouble = {.missing = {1}}}, 20), Change::grew);
  EXPECT_EQ(watch.step({.leaders = {2, 2}, .trouble = {.missing = {1}}}, 30), Change::none);
  EXPECT_EQ(watch.step({.leaders = {2, 2}, .healed = false}, 40), Change::none);
  EXPECT_EQ(watch.step({.leaders = {2, 2}}, 50), Change::ended);
  EXPECT_EQ(watch.fault(), "node 1 drops out");
  EXPECT_EQ(watch.troubled_ms(), 30);
  EXPECT_EQ(watch.leaders_before(), (std::vector<BrokerId>{1, 2}));

  EXPECT_EQ(watch.step({.leaders = {2, 2}, .trouble = {.unreachable = true}}, 60), Change::began);
  EXPECT_EQ(watch.fault(), "no node responds");
  EXPECT_TRUE(watch.victims().empty());
  EXPECT_EQ(watch.leaders_before(), (std::vector<BrokerId>{2, 2}));
}

}  // namespace
}  // namespace weir::drill
