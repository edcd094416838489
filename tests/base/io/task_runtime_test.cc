#include "base/io/task_runtime.h"

#include <gtest/gtest.h>

#include <thread>

namespace weir::io {
namespace {

TEST(TaskRuntime, KeepsTheOrderOfATurn) {
  const auto runtime = make_task_runtime();
  std::string order;
  Timer timer([&] {
    order += "timer";
    runtime->stop();
  });
  std::thread thread([&] { runtime->run(); });
  runtime->post([&] {
    runtime->post([&] {
      order += "posted ";
      runtime->arm_in(timer, 2ms);
    });
    runtime->defer([&] { order += "deferred "; });
  });
  thread.join();
  EXPECT_EQ(order, "deferred posted timer");
}

}  // namespace
}  // namespace weir::io
