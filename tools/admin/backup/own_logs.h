#pragma once
#include <functional>
#include <map>
#include <utility>

#include "tools/admin/backup/own_pieces.h"
#include "tools/admin/client/client.h"

namespace weir::backup {

/// Replays the services' state logs outside the cluster.
class OwnLogs {
 public:
  explicit OwnLogs(service::SavedStates states) : states_(std::move(states)) {}

  Status catch_up(client::Client& client);
  /// With `every_record`, one that compaction has removed is a retriable error: its successor may lie beyond the end.
  Status read_to(client::Client& client, const std::map<TopicPartition, Offset>& ends, bool every_record);
  /// Puts `first` with the entries of all services as one piece, and then their parts.
  Status save(service::SavedEntries first, const std::function<Status(std::string_view)>& put,
              const service::OffsetsById& unstable = {});

  const service::SavedStates& states() const { return states_; }

 private:
  /// Null if no service follows that log.
  service::SavedState* follower_of(const TopicPartition& tp) const;

  const service::SavedStates states_;
  std::map<TopicPartition, Offset> next_;
};

}  // namespace weir::backup
