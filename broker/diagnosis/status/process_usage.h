#pragma once
#include <cstdint>

namespace weir::broker {

/// Of this process.
int64_t resident_bytes();
int64_t open_descriptors();
/// Without the last eighth, where the node may refuse connections.
int64_t usable_descriptors();
double cpu_seconds();
/// The CPU time of the calling thread.
double thread_cpu_seconds();
/// The time in which the calling thread was ready to run, but had no processor; 0 if the kernel does not tell.
double thread_starved_seconds();

}  // namespace weir::broker
