#include "base/util/machine_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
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

}  // namespace

uint64_t machine_memory(const std::string& root) {
  const long pages = ::sysconf(_SC_PHYS_PAGES), page = ::sysconf(_SC_PAGESIZE);
  uint64_t bytes = pages > 0 && page > 0 ? static_cast<uint64_t>(pages) * static_cast<uint64_t>(page) : 0;
  const auto lacks_descriptors = [] { return errno == EMFILE || errno == ENFILE; };
  errno = 0;
  const std::vector<std::string> folders = cgroup_folders(root, "memory");
  if (lacks_descriptors()) return 0;
  for (const std::string& folder : folders) {
    for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
      uint64_t limit = 0;
      std::ifstream(folder + file) >> limit;
      if (lacks_descriptors()) return 0;
      if (limit > 0 && (bytes == 0 || limit < bytes)) bytes = limit;
    }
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
