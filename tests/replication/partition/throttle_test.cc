#include "replication/partition/throttle.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

TEST(Throttle, AllowsASecondsWorthAtOnceAndThenTheRate) {
  Throttle throttle;
  throttle.set_rate(1000);
  const MonoTime now = MonoTime{} + 100s;
  throttle.spend(1000, now);
  EXPECT_EQ(throttle.delay(now), 0s);
  throttle.spend(2500, now);
  EXPECT_EQ(throttle.delay(now), 2500ms);
  EXPECT_EQ(throttle.delay(now + 3s), 0s);
  throttle.set_rate(1000);
  EXPECT_EQ(throttle.delay(now), 2500ms);
  throttle.set_rate(Throttle::kUnlimited);
  throttle.spend(INT32_MAX, now);
  EXPECT_EQ(throttle.delay(now), 0s);
}

TEST(ThrottledReplicas, AreThoseOfThisNode) {
  const auto some = ThrottledReplicas::parse({"0:1", "1:2", "7:1"}, 1);
  EXPECT_TRUE(some->contains(0) && some->contains(7));
  EXPECT_FALSE(some->contains(1));
  EXPECT_TRUE(ThrottledReplicas::parse({"*"}, 1)->contains(5));
  for (const char* bad : {"1", "1:", ":1", "a:1", "1:2:3", "-1:1", "*"})
    EXPECT_EQ(ThrottledReplicas::parse({"0:1", bad}, 1).code(), ErrorCode::invalid_config) << bad;
}

}  // namespace
}  // namespace weir::replication
