#pragma once
#include <optional>
#include <set>
#include <vector>

#include "base/wire/messages/assign_replicas_to_dirs.h"
#include "base/wire/messages/broker_heartbeat.h"
#include "base/wire/messages/broker_registration.h"
#include "log/log_set.h"
#include "replication/metadata/image.h"

namespace weir::replication {

/// What a broker tells the controller about its logs.
class LogReports {
 public:
  LogReports(log::LogSet& logs, BrokerId self);

  /// Adds what starts have found missing. `formatted_id` was registered while the directory had no id of its own.
  void add_losses(wire::BrokerRegistrationRequest& r, const Uuid& formatted_id) const;
  /// The controller has committed that registration.
  void on_registered();
  /// For LogComparison.
  std::vector<wire::BrokerHeartbeatRequest::LogExtent> extents(const MetadataImage& image);
  /// Names the logs whose loss has emptied an ISR, and whose records are back. Each controller is told once.
  std::optional<wire::AssignReplicasToDirsRequest> returned_logs(const MetadataImage& image, BrokerEpoch epoch);
  /// That request has not reached the controller.
  void repeat_returned_logs() { told_in_ = kNoLeaderEpoch; }

 private:
  log::LogSet& logs_;
  BrokerId self_;
  Offset nothing_at_ = kNoOffset;         // the offset of an image that asks for no extents
  std::set<TopicPartition> returned_;     // not settled yet
  LeaderEpoch told_in_ = kNoLeaderEpoch;  // This is an epoch of the quorum, not of a partition.
};

}  // namespace weir::replication
