#pragma once
#include <functional>

#include "base/wire/messages/weir_scan.h"

namespace weir::service {

/// Reads partitions that this node leads for the SQL jobs of another one. Lives on the event loop.
class ScanService {
 public:
  virtual ~ScanService() = default;
  using Reply = std::function<void(wire::WeirScanResponse)>;
  /// Calls `reply` once. `connection` tells requests of different connections apart.
  virtual void scan(const void* connection, wire::WeirScanRequest request, Reply reply) = 0;
};

}  // namespace weir::service
