#pragma once
#include <cstddef>
#include <cstdint>

/// How much memory the process holds, and how much freed memory it keeps. Only glibc lets it control the latter.
namespace weir {

/// 0: unknown. It keeps a file open, so that a call takes only a few microseconds. Any thread may call it.
int64_t process_resident_bytes();

/// Requests and the tail cache allocate and free memory as fast as data passes through. If it went back to the system
/// each time, every 4 KiB of it would cost a page fault and be cleared again when it is next used.
/// Each arena keeps up to `bytes` at its end, and never more than 64 MiB.
void keep_freed_memory(size_t bytes = SIZE_MAX);

/// Returns what is free now to the system. Takes some milliseconds, so call it only after much was freed for good.
void give_back_memory();

/// A start touches far more of the program and its libraries than a node needs afterwards: symbol tables, relocations,
/// initializers. This unmaps their unmodified pages; those that are still needed come back from the page cache.
void give_back_startup_pages();

}  // namespace weir
