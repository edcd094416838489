#pragma once
#include <cstdint>
#include <string>

/// What this process may use: what the machine has, or less if its cgroup or one above it has a limit, as in a
/// container or with systemd's MemoryMax and CPUQuota. `root` stands before the paths of /proc and /sys.
namespace weir {

/// In bytes, as of now. memory.high counts, because the kernel slows a process down above it. 0: unknown, also while
/// the process can open no file.
uint64_t machine_memory(const std::string& root = "");
/// Whether a cgroup makes machine_memory() less than what the machine has.
bool has_memory_limit(const std::string& root = "");
/// How much more the process could take, after what other programs hold. The page cache counts as free. 0 if unknown.
uint64_t free_memory(const std::string& root = "");
/// At least 1; a quota is rounded up. More busy threads would use the quota up early, which stops the event loop, too.
int machine_processors(const std::string& root = "");

}  // namespace weir
