#include "base/util/lifetime.h"

#include <gtest/gtest.h>

#include <thread>

namespace weir {
namespace {

TEST(Lifetime, CallbacksRunUntilItIsDestroyed) {
  auto life = std::make_unique<Lifetime>();
  int sum = 0;
  auto add = life->guard([&](std::unique_ptr<int> n) { sum += *n; });
  auto get = life->guard([&] { return sum; }, [] { return -1; });
  add(std::make_unique<int>(2));
  EXPECT_EQ(get(), 2);
  life.reset();
  add(std::make_unique<int>(3));
  EXPECT_EQ(sum, 2);
  EXPECT_EQ(get(), -1);
}

TEST(Lifetime, RenewalEndsOnlyWhatCameBefore) {
  Lifetime life;
  const Lifetime::Watch before = life.watch();
  life.renew();
  EXPECT_FALSE(before);
  EXPECT_TRUE(life.watch());
  life.end();
  EXPECT_FALSE(life.watch());
}

TEST(Lifetime, PassesOnFromAThreadThatHasExited) {
  Lifetime life;
  bool called = false;
  std::thread(life.guard([&] { called = true; })).join();
  life.end();
  EXPECT_TRUE(called && life.ended());
}

#ifdef WEIR_DCHECK
TEST(LifetimeDeathTest, ASecondThreadIsABug) {
  const Lifetime life;
  EXPECT_FALSE(life.ended());
  EXPECT_DEATH(std::thread(life.guard([] {})).join(), "two threads");
}
#endif

}  // namespace
}  // namespace weir
