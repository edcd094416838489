#pragma once
#include <atomic>
#include <cstdint>
#include <stdexcept>

namespace weir {

/// Set while this thread does work that another may find too long (service::Subject).
inline thread_local const std::atomic<bool>* t_step_overdue = nullptr;

/// The calls of stop_if_overdue() on this thread: a measure of work that does not depend on the machine's speed.
inline thread_local uint64_t t_step_checks = 0;

/// Throws if the work of this thread has been found too long. Work that never gets here costs the node a restart, so
/// every loop whose length depends on users' data calls this. Destructors must not.
inline void stop_if_overdue() {
  ++t_step_checks;
  if (t_step_overdue && t_step_overdue->load(std::memory_order_relaxed)) throw std::runtime_error("a step is too long");
}

}  // namespace weir
