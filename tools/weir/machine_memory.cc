#include "tools/weir/machine_memory.h"

#include <unistd.h>

#include <fstream>

namespace weir::main {

uint64_t machine_memory(const std::string& root) {
  const long pages = ::sysconf(_SC_PHYS_PAGES), page = ::sysconf(_SC_PAGESIZE);
  uint64_t bytes = pages > 0 && page > 0 ? static_cast<uint64_t>(pages) * static_cast<uint64_t>(page) : 0;
  // cgroups(7): each line is ID:CONTROLLERS:PATH, and that of version 2 names no controllers.
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, controllers, path;
       std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path);) {
    if (!controllers.empty() && controllers != "memory") continue;
    const std::string mount = root + (controllers.empty() ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory");
    const char* file = controllers.empty() ? "/memory.max" : "/memory.limit_in_bytes";
    for (size_t end = path.size(); end != std::string::npos;
         end = end == 0 ? std::string::npos : path.rfind('/', end - 1)) {
      uint64_t limit = 0;
      if (std::ifstream(mount + path.substr(0, end) + file) >> limit && (bytes == 0 || limit < bytes)) bytes = limit;
    }
  }
  return bytes;
}

}  // namespace weir::main
