#include "base/io/blocking_task.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>

#include "base/io/task_runtime.h"
#include "base/service/fault_scope.h"

namespace weir::io {
namespace {

constexpr std::chrono::minutes kTaskPatience(2);

Status block_until_stopped(const std::stop_token& stop) {
  std::promise<void> stopped;
  const std::stop_callback wake(stop, [&] { stopped.set_value(); });
  stopped.get_future().wait();
  return ErrorCode::cancelled;
}

TEST(BlockingTask, GivesEachResultOnceAndCanBeStartedAgain) {
  BlockingTask<std::unique_ptr<int>> task("test");
  EXPECT_FALSE(task.take(kTaskPatience).has_value());
  for (int round = 0; round < 100; ++round) {
    task.start([round] { return std::make_unique<int>(round); });
    EXPECT_TRUE(task.is_started());
    EXPECT_EQ(**task.take(kTaskPatience).value(), round);
    EXPECT_FALSE(task.is_started());
    EXPECT_FALSE(task.take().has_value());
  }
}

TEST(BlockingTask, HasNoResultUntilTheWorkHeedsTheCancellation) {
  BlockingTask<> task("test");
  for (int round = 0; round < 2; ++round) {  // the second work is cancelled from its start
    task.start([stop = task.stop_token()] { return block_until_stopped(stop); });
    if (round == 0) {
      EXPECT_FALSE(task.take(1ms).has_value());
      EXPECT_TRUE(task.is_started());
      task.cancel();
    }
    EXPECT_EQ(task.take(kTaskPatience).value().code(), ErrorCode::cancelled);
  }
}

TEST(BlockingTask, TheDestructorCancelsAndDoesNotWait) {
  std::promise<void> destroyed;
  const auto outcome = std::make_shared<std::promise<ErrorCode>>();
  std::future<ErrorCode> ended = outcome->get_future();
  {
    BlockingTask<> task("test");
    const auto work = [stop = task.stop_token(), gone = destroyed.get_future().share()] {
      gone.wait();
      return block_until_stopped(stop);
    };
    task.start(work, [outcome](const Status& result) { outcome->set_value(result.code()); });
  }
  destroyed.set_value();
  EXPECT_EQ(ended.get(), ErrorCode::cancelled);
}

TEST(BlockingTask, DestroysTheWorkBeforeDoneAndCallsDoneBeforeItGivesTheResult) {
  BlockingTask<> task("test");
  auto held = std::make_shared<int>();
  const std::weak_ptr<int> watch = held;
  bool was_released = false;
  task.start([held = std::move(held)] { return Status(); }, [&](const Status&) { was_released = watch.expired(); });
  EXPECT_TRUE(task.take(kTaskPatience).value().ok());
  EXPECT_TRUE(was_released);
}

TEST(BlockingTask, ItsOwnWorkMayDestroyIt) {
  const auto ended = std::make_shared<std::promise<void>>();
  std::promise<void> released;
  auto task = std::make_shared<BlockingTask<>>("test");
  const std::stop_token stop = task->stop_token();
  task->start(
      [task, alone = released.get_future().share()] {
        alone.wait();
        return Status();
      },
      [ended](const Status&) { ended->set_value(); });
  task.reset();
  released.set_value();
  ended->get_future().wait();
  EXPECT_TRUE(stop.stop_requested());
}

TEST(BlockingTask, EarlierWorkDoesNotReplaceTheResultOfLaterWork) {
  BlockingTask<int> task("test");
  std::promise<void> release;
  const auto ended = std::make_shared<std::promise<void>>();
  const auto slow = [released = release.get_future().share()] {
    released.wait();
    return 1;
  };
  task.start(slow, [ended](const Result<int>&) { ended->set_value(); });
  task.start([] { return 2; });
  task.join();
  release.set_value();
  ended->get_future().wait();
  EXPECT_EQ(*task.take().value(), 2);
}

TEST(BlockingTask, WorksForItsScopeAndTurnsExceptionsIntoErrors) {
  const auto loop = make_task_runtime();
  for (const auto& scope : {service::FaultScope::make(*loop, "job test"), std::shared_ptr<service::FaultScope>()}) {
    BlockingTask<> task("test", scope);
    std::shared_ptr<service::FaultScope> seen;
    task.start([&]() -> Status {
      seen = service::FaultScope::current();
      throw std::runtime_error("broken");
    });
    task.join();
    EXPECT_EQ(seen, scope);
    EXPECT_NE(task.take().value().error().detail.find("(broken)"), std::string::npos);
  }
}

}  // namespace
}  // namespace weir::io
