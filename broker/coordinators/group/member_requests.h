#pragma once
#include "base/wire/messages/consumer_group_heartbeat.h"
#include "base/wire/messages/share_group_heartbeat.h"
#include "broker/coordinators/group/group_coordinator.h"

/// The requests of a group's members, in all three protocols. Those of the classic protocol also serve the classic
/// members of a consumer group (group_migration.h).
namespace weir::broker {

void join_group(GroupCoordinator& groups, const wire::JoinGroupRequest& request, const MemberContext& context,
                ClassicGroup::JoinReply reply);
void sync_group(GroupCoordinator& groups, const wire::SyncGroupRequest& request, ClassicGroup::SyncReply reply);
ErrorCode heartbeat(GroupCoordinator& groups, const wire::HeartbeatRequest& request);
wire::LeaveGroupResponse leave_group(GroupCoordinator& groups, const wire::LeaveGroupRequest& request, int16_t version);

void heartbeat(GroupCoordinator& groups, const wire::ConsumerGroupHeartbeatRequest& request,
               const MemberContext& context, Reply<wire::ConsumerGroupHeartbeatResponse> reply);
void heartbeat(GroupCoordinator& groups, const wire::ShareGroupHeartbeatRequest& request, const MemberContext& context,
               Reply<wire::ShareGroupHeartbeatResponse> reply);

}  // namespace weir::broker
