#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/wire/messages/delete_share_group_state.h"
#include "base/wire/messages/initialize_share_group_state.h"
#include "base/wire/messages/read_share_group_state.h"
#include "base/wire/messages/read_share_group_state_summary.h"
#include "base/wire/messages/write_share_group_state.h"
#include "base/wire/records/share_snapshot_value.h"
#include "broker/coordinators/assignment.h"
#include "broker/coordinators/led_partitions.h"

namespace weir::broker {

/// A partition as one share group sees it.
struct ShareKey {
  std::string group;
  TopicIdPartition tp;
  auto operator<=>(const ShareKey&) const = default;
  /// "GROUP:TOPIC_ID:PARTITION", by which its coordinator is found.
  std::string to_string() const;
};

/// The share-partitions of one partition of `__share_group_state`. Each change is written as a whole snapshot, which is
/// small because a share-partition has few offsets in flight, so compaction keeps the topic short.
class LedShareStates final : public CoordinatorRuntime {
 public:
  using CoordinatorRuntime::CoordinatorRuntime;
  const wire::ShareSnapshotValue* find(const ShareKey& key) const;
  const std::map<ShareKey, wire::ShareSnapshotValue>& states() const { return states_; }
  /// The record that stores `value`, or that deletes the state.
  CoordinatorRecord record_of(const ShareKey& key, std::optional<wire::ShareSnapshotValue> value) const;
  void replay(const CoordinatorRecord& record) override;

 private:
  void on_timer() override;

  std::map<ShareKey, wire::ShareSnapshotValue> states_;
  Offset checked_image_ = kNoOffset;  // for deleted topics
};

/// Stores the delivery state of share groups for the leaders of their partitions (KIP-932), on the leaders of
/// `__share_group_state`. A partition's leader epoch fences its earlier leaders, and the state epoch fences a leader
/// that has not noticed that the offsets were reset. Lives on the shard's thread.
class ShareCoordinator {
 public:
  void attach(Services& node) { node_ = &node; }
  void on_leadership(replication::Partition& partition, bool leads) { led_.on_leadership(*node_, partition, leads); }
  void tick() { led_.tick(); }
  const LedPartitions<LedShareStates>& led() const { return led_; }

  /// Stores a new leader epoch. If there is no state yet, it is created with the start offset -1 for a partition's
  /// leader; anybody else gets invalid_request, as in Kafka.
  void handle(const wire::ReadShareGroupStateRequest& request, Reply<wire::ReadShareGroupStateResponse> reply,
              bool from_leader = true);
  void handle(const wire::WriteShareGroupStateRequest& request, Reply<wire::WriteShareGroupStateResponse> reply);
  void handle(const wire::InitializeShareGroupStateRequest& request,
              Reply<wire::InitializeShareGroupStateResponse> reply);
  void handle(const wire::DeleteShareGroupStateRequest& request, Reply<wire::DeleteShareGroupStateResponse> reply);
  void handle(const wire::ReadShareGroupStateSummaryRequest& request,
              Reply<wire::ReadShareGroupStateSummaryResponse> reply);

 private:
  template <class Response, class Request, class Decide>
  void run(const Request& request, Reply<Response> reply, const Decide& decide);

  Services* node_ = nullptr;
  LedPartitions<LedShareStates> led_{kShareStateTopic};
};

}  // namespace weir::broker
