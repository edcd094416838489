#include "base/util/machine_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace weir {
namespace {

TEST(MachineLimits, AreTheLowestOfTheOwnCgroupAndThoseAbove) {
  const std::string root = testing::TempDir() + "weir_cgroups_" + std::to_string(::getpid());
  const auto write = [&](const std::string& path, const char* text) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  };
  const int all = machine_processors(root);
  EXPECT_GT(machine_memory(root), 5000u);
  write("/proc/self/cgroup", "0::/system.slice/weir.service\n");
  write("/sys/fs/cgroup/system.slice/weir.service/memory.max", "max\n");
  write("/sys/fs/cgroup/system.slice/memory.max", "5000\n");
  write("/sys/fs/cgroup/user.slice/memory.max", "1000\n");
  EXPECT_EQ(machine_memory(root), 5000u);
  write("/sys/fs/cgroup/system.slice/weir.service/memory.high", "4000\n");
  EXPECT_EQ(machine_memory(root), 4000u);
  write("/sys/fs/cgroup/system.slice/weir.service/memory.high", "max\n");
  EXPECT_EQ(machine_memory(root), 5000u);
  write("/sys/fs/cgroup/system.slice/weir.service/cpu.max", "max 100000\n");
  EXPECT_EQ(machine_processors(root), all);
  write("/sys/fs/cgroup/system.slice/cpu.max", "150000 100000\n");
  EXPECT_EQ(machine_processors(root), std::min(all, 2));
  write("/sys/fs/cgroup/cpu.max", "25000 100000\n");
  EXPECT_EQ(machine_processors(root), 1);
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/a\n4:memory:/docker/a\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n");
  EXPECT_EQ(machine_memory(root), 3000u);
  write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(machine_processors(root), all);
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000\n");
  EXPECT_EQ(machine_processors(root), 1);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace weir
