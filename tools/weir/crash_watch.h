#pragma once
#include <atomic>
#include <thread>

#include "base/util/types.h"
#include "broker/context/services.h"

namespace weir::main {

/// Ends the process when work for a service::FaultScope has crashed or does not end, but first has the scope marked as
/// failed. Until then this node keeps its partitions, so no other node takes over that work and fails on it, too. It
/// also waits until the cluster can do without it.
class CrashWatch {
 public:
  static constexpr int kExitCode = 70;  // EX_SOFTWARE
  /// Created on the event loop, before the services' threads.
  explicit CrashWatch(broker::Services& node);
  ~CrashWatch();

 private:
  void watch();
  void wait_for_turn(bool others_exit_too);

  broker::Services& node_;
  std::atomic<bool> done_{false};
  std::thread thread_;
};

}  // namespace weir::main
