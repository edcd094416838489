#include "processor/host/homes/job_spread.h"

#include <gtest/gtest.h>

namespace weir::processor::host {
namespace {

TEST(JobSpread, NodesComeBeforeHomes) {
  JobSpread spread({{kMainHome, 2}, {0, 1}, {1, 1}, {2, 1}, {3, 2}});
  spread.add(kMainHome, 2);
  for (const HomeId expected : {0, 1, 2, 3, 0, 3}) {
    EXPECT_EQ(spread.emptiest(), expected);
    spread.add(expected);
  }
  EXPECT_EQ(spread.emptiest(2), 3);
  EXPECT_EQ(spread.emptiest(7), std::nullopt);
}

TEST(JobSpread, SmallDifferenceIsNotWorthAMove) {
  for (const auto& [few, many, surplus] : {std::tuple(0, 1, 0), {0, 2, 2}, {100, 110, 0}, {100, 111, 11}}) {
    JobSpread spread({{0, 1}, {1, 2}});
    spread.add(0, few);
    spread.add(1, many);
    EXPECT_EQ(spread.surplus(0), 0);
    EXPECT_EQ(spread.surplus(1), surplus);
  }
}

}  // namespace
}  // namespace weir::processor::host
