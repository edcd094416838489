#pragma once
#include <atomic>
#include <stdexcept>

namespace weir {

/// Set while this thread does work that another may find too long (service::Subject).
inline thread_local const std::atomic<bool>* t_step_overdue = nullptr;

/// Throws if the work of this thread has been found too long. Work that never gets here costs the node a restart.
inline void stop_if_overdue() {
  if (t_step_overdue && t_step_overdue->load(std::memory_order_relaxed)) throw std::runtime_error("a step is too long");
}

}  // namespace weir
