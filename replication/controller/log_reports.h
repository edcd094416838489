#pragma once
#include <vector>

#include "base/wire/messages/broker_heartbeat.h"
#include "base/wire/messages/broker_registration.h"
#include "log/log_set.h"
#include "replication/metadata/image.h"

namespace weir::replication {

/// What a broker tells the controller about its logs.
class LogReports {
 public:
  LogReports(log::LogSet& logs, BrokerId self) : logs_(logs), self_(self) {}

  /// Adds what starts have found missing. `formatted_id` was registered while the directory had no id of its own.
  void add_losses(wire::BrokerRegistrationRequest& r, const Uuid& formatted_id) const;
  /// The controller has committed that registration.
  void on_registered();
  /// For LogComparison.
  std::vector<wire::BrokerHeartbeatRequest::LogExtent> extents(const MetadataImage& image);

 private:
  log::LogSet& logs_;
  BrokerId self_;
  Offset nothing_at_ = kNoOffset;  // the offset of an image that asks for no extents
};

}  // namespace weir::replication
