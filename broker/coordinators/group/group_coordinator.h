#pragma once
#include <string>
#include <vector>

#include "base/wire/messages/consumer_group_describe.h"
#include "base/wire/messages/delete_groups.h"
#include "base/wire/messages/describe_groups.h"
#include "base/wire/messages/list_groups.h"
#include "base/wire/messages/share_group_describe.h"
#include "base/wire/messages/streams_group_describe.h"
#include "broker/coordinators/group/led_groups.h"
#include "broker/coordinators/group/topic_patterns.h"
#include "broker/coordinators/led_partitions.h"

namespace weir::broker {

/// The first of group.consumer.assignors.
std::string default_assignor(const config::BrokerConfig& config);

/// The groups whose partition of `__consumer_offsets` this node leads, and the requests that list, describe and delete
/// them. Lives on the shard's thread.
class GroupCoordinator {
 public:
  explicit GroupCoordinator(const config::BrokerConfig& config);
  void attach(Services& node) { node_ = &node, patterns_.emplace(node); }
  void on_leadership(replication::Partition& partition, bool leads) {
    led_.on_leadership(*node_, partition, leads, limits_);
  }
  void on_topics_deleted(const std::set<std::string>& topics);
  void tick() { led_.tick(), patterns_->tick(); }
  void check_invariants() const { led_.check_invariants(); }

  /// The partition of a group. Errors: not_coordinator, coordinator_load_in_progress, invalid_group_id if the id is too
  /// long to be stored.
  Result<LedGroups*> find(const std::string& group) const;
  /// The same, but an empty id is invalid, too: such a group may have offsets, but no members.
  Result<LedGroups*> find_for_member(const std::string& group) const;
  Services& node() const { return *node_; }
  const LedPartitions<LedGroups>& led() const { return led_; }
  TopicPatterns& patterns() { return *patterns_; }

  /// Writes a transaction's marker, which commits or drops its offsets.
  void end_transaction(PartitionId partition, ProducerIdAndEpoch producer, log::TxnMarker marker,
                       CoordinatorRuntime::Done done);

  wire::ListGroupsResponse list(const wire::ListGroupsRequest& request) const;
  wire::DescribeGroupsResponse describe(const wire::DescribeGroupsRequest& request, int16_t version) const;
  wire::ConsumerGroupDescribeResponse describe(const wire::ConsumerGroupDescribeRequest& request) const;
  wire::ShareGroupDescribeResponse describe(const wire::ShareGroupDescribeRequest& request) const;
  wire::StreamsGroupDescribeResponse describe(const wire::StreamsGroupDescribeRequest& request) const;
  void remove(const wire::DeleteGroupsRequest& request, Reply<wire::DeleteGroupsResponse> reply);
  /// What the dashboard shows of the groups of one partition.
  std::vector<wire::WeirNodeViewResponse::GroupState> view(const LedGroups& led) const;

 private:
  /// Fills in the error of `out` if the group is not a K.
  template <class K, class Described>
  const K* find_to_describe(const std::string& id, const char* kind, Described& out) const;
  void remove_group(const std::string& id, CoordinatorRuntime::Done done);

  Services* node_ = nullptr;
  mutable GroupLimits limits_;  // follows the metadata
  mutable Offset limits_read_at_ = kNoOffset;
  std::optional<TopicPatterns> patterns_;
  LedPartitions<LedGroups> led_{kOffsetsTopic};
};

}  // namespace weir::broker
