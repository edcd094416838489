#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <thread>

#include "base/io/child_process.h"

namespace weir {
namespace {

TEST(Spawn, OnlyAnIsolatedProgramLosesTheOtherDescriptors) {
  using Kind = SpawnOptions::Isolation;
  const int extra = ::dup(STDERR_FILENO);
  for (const Kind kind : {Kind::none, Kind::group, Kind::session, Kind::tied_session}) {
    const auto child = spawn({"test", "-e", "/proc/self/fd/" + std::to_string(extra)}, {.isolation = kind});
    ASSERT_TRUE(child);
    const int status = wait_for_exit(*child);
    EXPECT_EQ(WEXITSTATUS(status), kind == Kind::none ? 0 : 1);
  }
  ::close(extra);
  EXPECT_EQ(spawn({"/no/such/program"}, {}).code(), ErrorCode::not_found);
}

TEST(Spawn, ATiedSessionEndsWithItsThread) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  pid_t child = 0;
  std::thread([&] {
    child = *spawn({"sh", "-c", "echo; exec sleep 60"},
                   {.output = ends[1], .isolation = SpawnOptions::Isolation::tied_session});
    ::close(ends[1]);
    char started = 0;
    EXPECT_EQ(::read(ends[0], &started, 1), 1);
    EXPECT_EQ(::getsid(child), child);
  }).join();
  const int status = wait_for_exit(child);
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
  ::close(ends[0]);
}

}  // namespace
}  // namespace weir
