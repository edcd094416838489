#include "tools/weir/machine_memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace weir::main {
namespace {

TEST(MachineMemory, IsTheLowestLimitOfTheOwnCgroupAndThoseAbove) {
  const std::string root = testing::TempDir() + "weir_cgroups_" + std::to_string(::getpid());
  const auto write = [&](const std::string& path, const char* text) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  };
  EXPECT_GT(machine_memory(root), 5000u);
  write("/proc/self/cgroup", "0::/system.slice/weir.service\n");
  write("/sys/fs/cgroup/system.slice/weir.service/memory.max", "max\n");
  write("/sys/fs/cgroup/system.slice/memory.max", "5000\n");
  write("/sys/fs/cgroup/user.slice/memory.max", "1000\n");
  EXPECT_EQ(machine_memory(root), 5000u);
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/a\n4:memory:/docker/a\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n");
  EXPECT_EQ(machine_memory(root), 3000u);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace weir::main
