#pragma once
#include <functional>

#include "base/io/runtime.h"

namespace weir::service {

/// A thread on which a service works apart from the event loop. In the simulator, both are the same thread.
class ServiceThread {
 public:
  virtual ~ServiceThread() = default;
  virtual io::Runtime& runtime() = 0;
  /// Runs `task` there and returns when it is done.
  virtual void call(const std::function<void()>& task) = 0;
};

}  // namespace weir::service
