#pragma once
#include "broker/coordinators/group/classic_group.h"
#include "broker/coordinators/group/consumer_group.h"

/// Online migration (KIP-848): a classic group of consumers becomes a consumer group when the first member of the new
/// protocol joins, and a classic group again when the last one has left. In between, the classic members belong to the
/// consumer group, and their requests are translated. Pure.
namespace weir::broker {

/// The records that replace a classic group by a consumer group with the same members and assignments. Errors:
/// group_id_not_found if its members are not consumers, or use an assignor whose user data would be lost.
Result<CoordinatorRecords> upgrade(const ClassicGroup& group, const replication::MetadataImage& image);
/// The classic group of the members that stay. Precondition: there are some, and they are classic members.
wire::GroupMetadataValue downgrade(const ConsumerGroup& group, const std::set<std::string>& leaving,
                                   const replication::MetadataImage& image, WallMillis now);

/// A JoinGroup request as a heartbeat. Errors: inconsistent_group_protocol if it is not from a consumer, or shares no
/// assignor with the other classic members.
Result<MemberUpdate> classic_update(const ConsumerGroup& group, const wire::JoinGroupRequest& request,
                                    const MemberContext& context, const replication::MetadataImage& image);
/// A classic member's assignment as SyncGroup returns it.
std::vector<uint8_t> classic_assignment(const ConsumerGroup::Member& member, const replication::MetadataImage& image);

}  // namespace weir::broker
