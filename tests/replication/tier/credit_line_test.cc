#include "replication/tier/credit_line.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_world.h"

namespace weir::replication {
namespace {

struct CreditLines : testing::Test {
  void ask(const Lifetime& user, char name, size_t amount) {
    line.wait(user.watch(), amount, [this, name](CreditLine::Credit credit) {
      order += credit ? name : '-';
      held.push_back(std::move(credit));
    });
  }

  std::unique_ptr<sim::SimWorld> world = sim::SimWorld::single();
  CreditLine line{world->runtime(), 10};
  std::vector<CreditLine::Credit> held;
  std::string order;
  Lifetime one, other;
};

TEST_F(CreditLines, UsersTakeTurnsWithinTheLimit) {
  for (int i = 0; i < 4; ++i) ask(one, 'a', 4);
  ask(other, 'b', 4);
  world->run_for(1s);
  EXPECT_EQ(order, "ab");
  EXPECT_EQ(line.try_take(1), nullptr) << "others wait";
  held.clear();
  world->run_for(1ms);
  EXPECT_EQ(order, "abaa");
  EXPECT_EQ(line.used(), 8u);
}

TEST_F(CreditLines, MoreThanTheLimitIsGivenWhileNothingIsTaken) {
  ask(one, 'a', 50);
  ask(other, 'b', 50);
  world->run_for(1s);
  EXPECT_EQ(order, "a");
}

TEST_F(CreditLines, AUserThatHasLeftHoldsNobodyUp) {
  held.push_back(line.take(6));
  ask(one, 'a', 6);
  ask(other, 'b', 4);
  one.end();
  world->run_for(1ms);
  EXPECT_EQ(order, "-b");
}

TEST_F(CreditLines, ARateDelaysTheNextTurn) {
  line.throttle().set_rate(10);
  line.throttle().spend(40, world->runtime().now());
  EXPECT_EQ(line.try_take(1), nullptr);
  ask(one, 'a', 1);
  world->run_for(2900ms);
  EXPECT_EQ(order, "");
  world->run_for(200ms);
  EXPECT_EQ(order, "a");
}

}  // namespace
}  // namespace weir::replication
