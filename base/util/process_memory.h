#pragma once

/// Controls how much freed memory the process keeps. Without glibc, these functions do nothing.
namespace weir {

/// Requests and the tail cache allocate and free memory as fast as data passes through. If it went back to the system
/// each time, every 4 KiB of it would cost a page fault and be cleared again when it is next used.
void keep_freed_memory();

/// Returns what is free now to the system. Takes some milliseconds, so call it only after much was freed for good.
void give_back_memory();

/// A start touches far more of the program and its libraries than a node needs afterwards: symbol tables, relocations,
/// initializers. This unmaps their unmodified pages; those that are still needed come back from the page cache.
void give_back_startup_pages();

}  // namespace weir
