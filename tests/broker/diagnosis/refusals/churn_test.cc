#include "broker/diagnosis/refusals/churn.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

struct ChurnTest : testing::Test {
  /// Returns what is reported afterwards.
  std::string after(int seconds, int per_second, Churn::Of of = Churn::Of::producers) {
    for (int second = 0; second < seconds; ++second) {
      for (int i = 0; i < per_second; ++i) churn.add(of, {.host = "h"}, std::to_string(i), now);
      churn.tick(now = now + 1s);
    }
    const auto lasting = churn.lasting(now);
    return lasting.empty() ? "nothing" : lasting.at(0)->is_endless() ? "warning" : "note";
  }

  Churn churn;
  MonoTime now;
};

TEST_F(ChurnTest, AProducerForEachRecordIsAWarningUntilItEnds) {
  EXPECT_EQ(after(10, 50), "nothing");
  EXPECT_EQ(after(25, 50), "warning");
  EXPECT_EQ(after(31, 0), "nothing");
}

TEST_F(ChurnTest, ScriptsAndBurstsAreAtMostNotes) {
  EXPECT_EQ(after(120, 3), "note");
  EXPECT_EQ(after(40, 0), "nothing");
  for (int burst = 0; burst < 5; ++burst) {
    EXPECT_EQ(after(10, 200), "note");
    after(15, 0);
  }
}

TEST_F(ChurnTest, ConnectionsMayComeOftenerThanProducers) {
  EXPECT_EQ(after(3600, 3, Churn::Of::connections), "nothing");
  EXPECT_EQ(after(60, 50, Churn::Of::connections), "note");
  EXPECT_EQ(after(40, 50, Churn::Of::connections), "warning");
}

TEST_F(ChurnTest, ItFollowsALimitedNumberOfHosts) {
  for (size_t i = 0; i < Churn::kSeriesMax; ++i) churn.add(Churn::Of::producers, {.host = std::to_string(i)}, "", now);
  EXPECT_EQ(after(20, 100), "nothing");
  EXPECT_EQ(after(60, 100), "warning") << "the others have made room";
}

}  // namespace
}  // namespace weir::broker
