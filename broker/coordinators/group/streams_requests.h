#pragma once
#include "base/wire/messages/streams_group_describe.h"
#include "broker/coordinators/group/group_coordinator.h"

/// The requests of streams groups (KIP-1071).
namespace weir::broker {

/// Also has the topology's missing internal topics created.
void heartbeat(GroupCoordinator& groups, const wire::StreamsGroupHeartbeatRequest& request,
               const MemberContext& context, Reply<wire::StreamsGroupHeartbeatResponse> reply);
/// Fills in the epochs, the topology and the members.
void describe_streams_group(const StreamsGroup& group, const replication::MetadataImage& image,
                            wire::StreamsGroupDescribeResponse::DescribedGroup& out);

}  // namespace weir::broker
