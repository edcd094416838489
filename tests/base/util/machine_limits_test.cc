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

TEST(MachineLimits, FreeMemoryIsTheLeastThatTheMachineAndEachCgroupHaveLeft) {
  const std::string root = testing::TempDir() + "weir_free_" + std::to_string(::getpid());
  const auto write = [&](const std::string& path, const char* text) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  };
  EXPECT_EQ(free_memory(root), 0u);
  write("/proc/meminfo", "MemTotal:       100 kB\nMemFree:        10 kB\nMemAvailable:   50 kB\n");
  write("/proc/self/cgroup", "0::/pods/weir\n");
  write("/sys/fs/cgroup/pods/weir/memory.max", "max\n");
  EXPECT_FALSE(has_memory_limit(root));
  EXPECT_EQ(free_memory(root), 50u << 10);
  write("/sys/fs/cgroup/pods/memory.max", "9000\n");
  EXPECT_TRUE(has_memory_limit(root));
  EXPECT_EQ(free_memory(root), 0u) << "its use is unknown";
  write("/sys/fs/cgroup/pods/memory.current", "8000\n");
  write("/sys/fs/cgroup/pods/memory.stat", "anon 5000\nfile 3500\ninactive_file 2000\nactive_file 1000\n");
  EXPECT_EQ(free_memory(root), 4000u);
  write("/sys/fs/cgroup/pods/memory.high", "4000\n");
  EXPECT_EQ(free_memory(root), 0u);
  write("/proc/self/cgroup", "4:memory:/\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_FALSE(has_memory_limit(root));
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n");
  write("/sys/fs/cgroup/memory/memory.usage_in_bytes", "6000\n");
  write("/sys/fs/cgroup/memory/memory.stat", "active_file 1\ntotal_inactive_file 300\ntotal_active_file 200\n");
  EXPECT_EQ(free_memory(root), 1500u);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace weir
