#pragma once
#include <functional>

#include "base/wire/messages/weir_scan.h"

namespace weir::broker {

/// Reads partitions that this node leads for the SQL jobs of another one. Implemented in main. Lives on shard 0.
class ScanService {
 public:
  virtual ~ScanService() = default;
  using Reply = std::function<void(wire::WeirScanResponse)>;
  /// Calls `reply` once. `connection` tells requests of different connections apart.
  virtual void scan(const void* connection, wire::WeirScanRequest request, Reply reply) = 0;
};

}  // namespace weir::broker
