#include "base/service/fault_scope.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <stdexcept>
#include <thread>

#include "base/util/long_step.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::service {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

class FaultScopeTest : public testing::Test {
 protected:
  sim::SimWorld world{1};
  io::Runtime& loop = world.add_node("n").start_shard();
  std::vector<std::string> failures;
  const std::shared_ptr<FaultScope> scope = FaultScope::make(
      loop, "job j", [this](const std::string& why, const std::function<void()>& done) {
        failures.push_back(why);
        done();
      });
};

TEST_F(FaultScopeTest, AnAttemptGivesItsExceptionAsAnError) {
  EXPECT_THAT(scope->attempt([] { throw std::bad_alloc(); }).error().detail, HasSubstr("out of memory"));
  EXPECT_TRUE(scope->attempt([&] { EXPECT_EQ(FaultScope::current(), scope); }).ok());
  EXPECT_EQ(FaultScope::current(), nullptr);
  world.run_for(milliseconds(10));
  EXPECT_THAT(failures, ElementsAre());
}

TEST_F(FaultScopeTest, CancellationEndsItsWorkWithoutBlame) {
  scope->run([&] {
    scope->cancel();
    scope->fail("by its own work", [] {});
    stop_if_overdue();
    ADD_FAILURE();
  });
  scope->run([] { ADD_FAILURE(); });
  scope->fail("by the crash watch", [] {});
  world.run_for(milliseconds(10));
  EXPECT_THAT(failures, ElementsAre("by the crash watch"));
}

TEST_F(FaultScopeTest, AnExceptionInATimerFailsItOnceAndEndsItsWork) {
  const auto runtime = scope->on(loop);
  int runs = 0;
  io::Timer throws([] { throw std::logic_error("odd"); }), later([&] { ++runs; });
  runtime->post([&] { ++runs; });
  runtime->arm_in(throws, milliseconds(10));
  runtime->arm_in(later, milliseconds(20));
  world.run_for(milliseconds(100));
  runtime->post([&] { ++runs; });
  world.run_for(milliseconds(100));
  EXPECT_EQ(runs, 1);
  EXPECT_THAT(failures, ElementsAre(HasSubstr("odd")));
}

TEST_F(FaultScopeTest, AnExceptionInThePoolReachesTheCaller) {
  io::ThreadPool threads(2);
  std::atomic<int> runs = 0;
  const Status done = scope->attempt([&] {
    scope->on(threads)->run(8, [&](size_t task) {
      if (task == 5) throw std::logic_error("five");
      runs += FaultScope::current() == scope;
    });
  });
  EXPECT_THAT(done.error().detail, HasSubstr("five"));
  EXPECT_EQ(runs, 7);
}

TEST_F(FaultScopeTest, AThreadThatComputesWithoutEndIsFoundButNotOneThatWaits) {
  std::atomic<bool> endless = true;
  std::promise<void> released;
  std::thread waits(
      [&, release = released.get_future()] { FaultScope::make(loop, "query")->run([&] { release.wait(); }); });
  std::thread loops([&] {
    scope->run([&] {
      while (endless) {
      }
    });
  });
  std::optional<Culprit> culprit;
  while (!culprit) culprit = find_culprit(milliseconds(50));
  endless = false;
  released.set_value();
  waits.join();
  loops.join();
  EXPECT_EQ(culprit->scope, scope);
  EXPECT_THAT(culprit->why, HasSubstr("weir.service.step.max.ms"));
}

}  // namespace
}  // namespace weir::service
