#pragma once
#include <cstdint>
#include <string>

namespace weir::main {

/// The memory that this process may use: the machine's, or less if its cgroup or one above it has a limit, as in a
/// container or with systemd's MemoryMax. 0: unknown. `root` stands before the paths of /proc and /sys.
uint64_t machine_memory(const std::string& root = "");

}  // namespace weir::main
