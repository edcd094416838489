#pragma once
#include <string_view>
#include <vector>

#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

inline constexpr int32_t kPartitionsMax = 100'000;  // in one request, because it becomes one batch

/// `ids`: free ids for some of the topics, by name. The others get random ones.
Result<ControllerDecision<wire::CreateTopicsResponse>> decide(const ControllerContext& c,
                                                              const wire::CreateTopicsRequest& r,
                                                              const std::map<std::string, Uuid>& ids = {},
                                                              bool by_copier = false);
Result<ControllerDecision<wire::DeleteTopicsResponse>> decide(const ControllerContext& c,
                                                              const wire::DeleteTopicsRequest& r, int16_t version);
Result<ControllerDecision<wire::CreatePartitionsResponse>> decide(const ControllerContext& c,
                                                                  const wire::CreatePartitionsRequest& r,
                                                                  bool by_copier = false);

inline constexpr size_t kTopicNameMax = 249;
/// Kafka's rules for topic names: 1-249 of [a-zA-Z0-9._-], not "." or "..".
PartError check_topic_name(std::string_view name);

/// Checks replicas that a client has chosen; `expected` is their number, or 0 for any. The messages are those of
/// Kafka's ReplicationControlManager.validateManualPartitionAssignment.
PartError check_assignment(const ControllerContext& c, const std::vector<BrokerId>& replicas, size_t expected);

}  // namespace weir::replication
