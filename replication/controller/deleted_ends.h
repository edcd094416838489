#pragma once
#include <set>
#include <vector>

#include "base/wire/messages/broker_heartbeat.h"
#include "log/log_set.h"
#include "replication/metadata/image.h"
#include "replication/metadata/metadata_records.h"

/// Brings the ends of deleted partitions into the metadata (replication/metadata/history.h).
namespace weir::replication {

/// The broker's part. It lives on the event loop.
class DeletedEnds {
 public:
  using Ends = std::vector<wire::BrokerHeartbeatRequest::DeletedEnd>;
  static constexpr size_t kPerHeartbeat = 10'000;

  DeletedEnds(log::LogSet& logs, BrokerId self) : logs_(logs), self_(self) {}
  /// The ends that this broker has stored and the image lacks. It clears the cells of those that the image has.
  Ends to_report(const MetadataImage& image);

 private:
  /// Returns whether the metadata still waits for an end that this broker can give.
  bool collect(const wire::TopicHistory& topic, Ends& out);

  log::LogSet& logs_;
  BrokerId self_;
  Uuid last_seen_{};     // the newest deletion of the last image
  std::set<Uuid> open_;  // deleted topics that need another look
};

/// The controller's part: the records for the ends that the metadata expects from this broker.
MetadataRecords record_deleted_ends(const MetadataImage& image, const wire::BrokerHeartbeatRequest& heartbeat);

}  // namespace weir::replication
