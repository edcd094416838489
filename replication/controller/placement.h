#pragma once
#include <functional>
#include <string_view>
#include <vector>

#include "replication/controller/controller_state.h"

/// Which brokers get the replicas of new partitions.
namespace weir::replication {

/// Places the replicas of `count` new partitions of `topic`. Leaders go round the live brokers, from a random one on.
/// The goals for followers are those of Kafka's StripedReplicaPlacer, in its order: as many racks as possible, live
/// brokers before fenced ones, and an even spread. Brokers without a rack form one. Drained brokers get nothing, unless
/// an internal topic cannot do without them. Errors: invalid_replication_factor, with Kafka's message.
Result<std::vector<std::vector<BrokerId>>> place_replicas(const ControllerContext& c, std::string_view topic,
                                                          size_t count, size_t replication_factor);

/// Which brokers may hold new partitions: the active ones. If none of `ids` takes records, those that serve, since
/// there may be space again when the first records arrive.
std::function<bool(BrokerId)> usable(const MetadataImage& image, const std::vector<BrokerId>& ids);

/// How many of `replicas` are in the rack of `broker`.
size_t rack_neighbours(const MetadataImage& image, BrokerId broker, const std::vector<BrokerId>& replicas);

}  // namespace weir::replication
