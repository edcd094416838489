#include "processor/job/job_worker.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "base/io/backends/make_runtime.h"
#include "base/io/task_runtime.h"
#include "base/service/fault_scope.h"
#include "base/util/long_step.h"
#include "processor/job/job_threads.h"

namespace weir::processor {
namespace {

TEST(JobWorkers, ShareTheFirstThreadIfThereIsNoRoomForAnother) {
  bool has_room = true;
  const auto make = job_worker_maker([&has_room] {
    if (!has_room) throw std::runtime_error("too many open files");
    std::string why;
    return std::move(*io::make_runtime(io::IoChoice::posix, why));
  });
  auto first = make();
  const auto second = make();
  has_room = false;
  const auto third = make();
  EXPECT_NE(&second->runtime(), &first->runtime());
  EXPECT_EQ(&third->runtime(), &first->runtime());
  first.reset();
  bool ran = false;
  third->call([&ran] { ran = true; });
  EXPECT_TRUE(ran);
}

TEST(JobWorkers, EndlessStepsHoldUpNoOtherJobAndCanBeCancelled) {
  const auto loop = io::make_task_runtime();
  const auto busy = service::FaultScope::make(*loop, "job busy");
  JobThreads threads(job_worker_maker(io::make_task_runtime));
  for (int i = 0; i < 20; ++i) {
    busy->on(threads.assign().runtime())->post([] {
      for (;;) stop_if_overdue();
    });
  }
  threads.assign().call([] {
    EXPECT_NE(t_between_slices, nullptr);
    for (int i = 0; i < 1'000'000; ++i) stop_if_overdue();
  });
  busy->cancel();
  threads.settle();
}

}  // namespace
}  // namespace weir::processor
