#pragma once
#include <atomic>
#include <thread>

#include "base/util/types.h"

namespace weir::main {

/// Ends the process when work for a service::Subject has crashed or does not end, but first has the subject marked as
/// failed. Until then this node keeps its partitions, so no other node takes over the subject and fails on it, too.
class CrashWatch {
 public:
  static constexpr int kExitCode = 70;  // EX_SOFTWARE
  /// Created on the event loop, before the services' threads. `cpu_max`: for one piece of work.
  explicit CrashWatch(Duration cpu_max);
  ~CrashWatch();

 private:
  void watch(Duration cpu_max);

  std::atomic<bool> done_{false};
  std::thread thread_;
};

}  // namespace weir::main
