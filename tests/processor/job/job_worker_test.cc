#include "processor/job/job_worker.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "base/io/backends/make_runtime.h"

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

}  // namespace
}  // namespace weir::processor
