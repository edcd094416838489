#include "base/service/node_memory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "base/service/fault_scope.h"
#include "base/util/long_step.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::service {
namespace {

class NodeMemoryTest : public testing::Test {
 protected:
  static constexpr int64_t kMiB = 1 << 20;

  static MemoryBudget budget() {
    config::Warnings warnings;
    return memory_budget_of(*config::make_broker_config({}, warnings), 256 * kMiB);
  }
  std::shared_ptr<NodeMemory::Account> open(const std::string& name, int64_t mib, MemoryUser user = MemoryUser::job) {
    auto account = memory->open(user, [this, name](const std::string&) { stopped.push_back(name); });
    account->add(mib * kMiB);
    return account;
  }
  void look_after(Duration time, int64_t resident_mib) {
    resident = resident_mib * kMiB;
    now = now + time;
    memory->look(now);
  }
  void stay_full() {
    look_after({}, 243);
    look_after(NodeMemory::kJobPatience, 243);
  }
  /// Returns when a thread waits for memory.
  void await_waiter() {
    while (memory->look(now) == resident) std::this_thread::yield();
  }

  std::atomic<int64_t> resident = 0;
  MonoTime now;
  std::vector<std::string> stopped;
  const std::shared_ptr<NodeMemory> memory = std::make_shared<NodeMemory>(budget(), 1,
                                                                          [this] { return resident.load(); });
};

TEST_F(NodeMemoryTest, TheSettingReplacesTheMachinesMemory) {
  config::Warnings warnings;
  const auto config = config::make_broker_config({{"weir.memory.bytes", "134217728"}}, warnings);
  EXPECT_EQ(memory_budget_of(*config, 256 * kMiB).figure(), 128 * kMiB);
  EXPECT_EQ(budget().figure(), 256 * kMiB);
}

TEST_F(NodeMemoryTest, ANewFigureCountsAtOnce) {
  const auto job = open("job", 210);
  memory->set_figure(512 * kMiB);
  stay_full();
  EXPECT_TRUE(stopped.empty());
  EXPECT_EQ(memory->budget().ceiling(MemoryPart::job_reads), 64 * kMiB);
  memory->set_figure(256 * kMiB);
  stay_full();
  EXPECT_EQ(stopped.size(), 1u);
}

TEST_F(NodeMemoryTest, AJobMayTakeWhatNobodyElseUses) {
  const auto job = open("job", 210);
  look_after({}, 220);
  look_after(3600s, 220);
  job->admit(8 * kMiB);
  EXPECT_THAT(stopped, testing::IsEmpty());
}

TEST_F(NodeMemoryTest, CachesGetTimeToGiveWayAndOneJobIsStoppedAtATime) {
  const auto large = open("large", 120), small = open("small", 100);
  look_after({}, 243);
  look_after(NodeMemory::kJobPatience - 1ms, 243);
  EXPECT_THAT(stopped, testing::IsEmpty());
  look_after(1ms, 243);
  look_after(1s, 243);
  EXPECT_THAT(stopped, testing::ElementsAre("large"));
  EXPECT_THAT(large->failure(), testing::HasSubstr("weir.memory.bytes"));
  EXPECT_EQ(memory->stopped(MemoryUser::job), 1);
  EXPECT_EQ(memory->held(MemoryUser::job), 100 * kMiB);
}

TEST_F(NodeMemoryTest, EachLackOfMemoryGivesTheCachesTheirTime) {
  const auto job = open("job", 210);
  look_after({}, 243);
  look_after(1ms, 220);
  look_after(3600s, 243);
  look_after(NodeMemory::kJobPatience - 1ms, 243);
  EXPECT_THAT(stopped, testing::IsEmpty());
}

TEST_F(NodeMemoryTest, ItDoesNotWaitWhenTheKernelWouldNot) {
  const auto large = open("large", 120), small = open("small", 100);
  look_after({}, 250);
  look_after(NodeMemory::kReleaseTime - 1ms, 250);
  EXPECT_THAT(stopped, testing::ElementsAre("large"));
}

TEST_F(NodeMemoryTest, TheJobThatGrowsGoesBeforeALargerOneThatFitted) {
  const auto steady = open("steady", 150), growing = open("growing", 30);
  look_after({}, 190);
  growing->add(45 * kMiB);
  stay_full();
  EXPECT_THAT(stopped, testing::ElementsAre("growing"));
}

TEST_F(NodeMemoryTest, AQueryGoesBeforeAJob) {
  const auto job = open("job", 200), query = open("query", 20, MemoryUser::query);
  stay_full();
  EXPECT_THAT(stopped, testing::ElementsAre("query"));
}

TEST_F(NodeMemoryTest, SmallJobsAreNotBlamedForTheBroker) {
  const auto job = open("job", 2);
  stay_full();
  job->admit(kMiB);
  EXPECT_THAT(stopped, testing::IsEmpty());
}

TEST_F(NodeMemoryTest, AJobWaitsUntilThereIsRoom) {
  const auto job = open("job", 100);
  resident = 200 * kMiB;
  auto admitted = std::async(std::launch::async, [&] { job->admit(64 * kMiB); });
  await_waiter();
  EXPECT_EQ(memory->look(now), 264 * kMiB);
  resident = 120 * kMiB;
  admitted.get();
  EXPECT_THAT(stopped, testing::IsEmpty());
}

TEST_F(NodeMemoryTest, AnAllocationThatNeverFitsFailsItsScope) {
  sim::SimWorld world{1};
  const auto scope = FaultScope::make(world.add_node("n").start_shard(), "job j");
  scope->draw_on(*memory, MemoryUser::scan);
  resident = 200 * kMiB;
  const Status done = scope->attempt([] { await_memory(64 * kMiB); });
  EXPECT_EQ(done.code(), ErrorCode::limit_reached);
  EXPECT_THAT(done.error().detail, testing::HasSubstr("at least 64 MiB"));
  EXPECT_EQ(memory->stopped(MemoryUser::scan), 1);
}

TEST_F(NodeMemoryTest, OpenAccountsShareTheReadAhead) {
  const auto first = open("first", 0), second = open("second", 0);
  EXPECT_EQ(first->read_ahead_bytes(), 16 * kMiB);
  second->close();
  EXPECT_EQ(first->read_ahead_bytes(), 32 * kMiB);
}

}  // namespace
}  // namespace weir::service
