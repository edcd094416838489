#pragma once
#include <vector>

#include "broker/coordinators/assignment.h"

/// The server-side assignors. Each returns an assignment for every member, in the order of the members. Pure.
namespace weir::broker {

/// `uniform` (KIP-848): members keep what they have as far as the balance allows. In the end, no partition could go to
/// a subscriber with at least two partitions less than its owner.
std::vector<Assignment> assign_uniform(const SubscribedTopics& topics, const std::vector<Assignment>& current);
/// `range`: each topic is cut into contiguous ranges in the order of the members, so that topics with the same
/// subscribers and size are co-partitioned.
std::vector<Assignment> assign_range(const SubscribedTopics& topics, size_t members);
/// `simple` (KIP-932): every partition gets a member and every member a partition of each of its topics, so members
/// share partitions if there are more of them.
std::vector<Assignment> assign_shared(const SubscribedTopics& topics, size_t members);

}  // namespace weir::broker
