#pragma once
#include <atomic>
#include <cstdint>
#include <stdexcept>

#include "base/util/memory_account.h"

namespace weir {

/// Set while this thread does work that another may find too long (service::FaultScope).
inline thread_local const std::atomic<bool>* t_step_overdue = nullptr;

/// The calls of stop_if_overdue() on this thread: a measure of work that does not depend on the machine's speed.
inline thread_local uint64_t t_step_checks = 0;

/// Set on threads whose long work takes turns (base/io/time_slices.h).
inline thread_local void (*t_between_slices)() = nullptr;

inline bool step_is_overdue() { return t_step_overdue && t_step_overdue->load(std::memory_order_relaxed); }

/// Throws if the work of this thread has been found too long. Work that never gets here costs the node a restart, so
/// every loop whose length depends on users' data calls this. Destructors must not. It may wait for a turn,
/// or for memory.
inline void stop_if_overdue() {
  if (++t_step_checks % 16 == 0 && t_between_slices) t_between_slices();
  if (t_memory_has_grown) await_memory(0);
  if (step_is_overdue()) throw std::runtime_error("a step is too long");
}

}  // namespace weir
