#include "base/util/machine_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <optional>
#include <string_view>
#include <vector>

namespace weir {
namespace {

/// The folders of this process's cgroup and of those above it. A container may see its own cgroup as the top one.
std::vector<std::string> cgroup_folders(const std::string& root, const std::string& controller) {
  std::vector<std::string> out;
  // cgroups(7): each line is ID:CONTROLLERS:PATH, and that of version 2 names no controllers.
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, names, path;
       std::getline(groups, id, ':') && std::getline(groups, names, ':') && std::getline(groups, path);) {
    if (!names.empty() && ("," + names + ",").find("," + controller + ",") == std::string::npos) continue;
    const std::string mount = root + "/sys/fs/cgroup/" + (names.empty() ? "" : controller);
    for (size_t end = path.size(); end != std::string::npos;
         end = end == 0 ? std::string::npos : path.rfind('/', end - 1))
      out.push_back(mount + path.substr(0, end) + "/");
  }
  return out;
}

uint64_t physical_memory() {
  const long pages = ::sysconf(_SC_PHYS_PAGES), page = ::sysconf(_SC_PAGESIZE);
  return pages > 0 && page > 0 ? static_cast<uint64_t>(pages) * static_cast<uint64_t>(page) : 0;
}

bool lacks_descriptors() { return errno == EMFILE || errno == ENFILE; }

/// UINT64_MAX if the cgroup has none; 0 if its files cannot be opened now.
uint64_t memory_limit_of(const std::string& folder) {
  uint64_t lowest = UINT64_MAX;
  for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    uint64_t limit = 0;
    std::ifstream(folder + file) >> limit;
    if (lacks_descriptors()) return 0;
    if (limit > 0) lowest = std::min(lowest, limit);
  }
  return lowest;
}

/// The number that follows `name` at the beginning of a line.
std::optional<uint64_t> figure_in(const std::string& path, std::string_view name) {
  std::ifstream file(path);
  std::string word, rest;
  for (uint64_t figure = 0; file >> word >> figure; std::getline(file, rest))
    if (word == name) return figure;
  return std::nullopt;
}

/// What the cgroup's processes hold beside their page cache. Version 1 counts the groups below only in "total_".
uint64_t held_in(const std::string& folder) {
  uint64_t usage = UINT64_MAX;
  const bool is_version_2 = static_cast<bool>(std::ifstream(folder + "memory.current") >> usage);
  if (!is_version_2) std::ifstream(folder + "memory.usage_in_bytes") >> usage;
  for (const std::string name : {"active_file", "inactive_file"})
    usage -= std::min(usage, figure_in(folder + "memory.stat", is_version_2 ? name : "total_" + name).value_or(0));
  return usage;
}

}  // namespace

uint64_t machine_memory(const std::string& root) {
  uint64_t bytes = physical_memory() > 0 ? physical_memory() : UINT64_MAX;
  errno = 0;
  const std::vector<std::string> folders = cgroup_folders(root, "memory");
  if (lacks_descriptors()) return 0;
  for (const std::string& folder : folders) bytes = std::min(bytes, memory_limit_of(folder));
  return bytes == UINT64_MAX ? 0 : bytes;
}

bool has_memory_limit(const std::string& root) {
  const uint64_t bytes = machine_memory(root);
  return bytes > 0 && bytes < physical_memory();
}

uint64_t free_memory(const std::string& root) {
  errno = 0;
  uint64_t bytes = figure_in(root + "/proc/meminfo", "MemAvailable:").value_or(0) << 10;
  for (const std::string& folder : cgroup_folders(root, "memory")) {
    if (const uint64_t limit = memory_limit_of(folder); limit < physical_memory())
      bytes = std::min(bytes, limit - std::min(limit, held_in(folder)));
  }
  return bytes;
}

int machine_processors(const std::string& root) {
  cpu_set_t allowed;
  int64_t count = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed)
                                                                        : ::sysconf(_SC_NPROCESSORS_ONLN);
  for (const std::string& folder : cgroup_folders(root, "cpu")) {
    int64_t quota = 0, period = 0;  // no limit reads "max" in version 2, and -1 in version 1
    std::ifstream(folder + "cpu.max") >> quota >> period;
    std::ifstream(folder + "cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "cpu.cfs_period_us") >> period;
    if (quota > 0 && period > 0) count = std::min(count, (quota + period - 1) / period);
  }
  return static_cast<int>(std::max<int64_t>(count, 1));
}

}  // namespace weir
