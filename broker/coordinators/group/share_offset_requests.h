#pragma once
#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/delete_share_group_offsets.h"
#include "base/wire/messages/describe_share_group_offsets.h"
#include "broker/coordinators/group/group_coordinator.h"

/// The requests for the start offsets of a share group. The group's coordinator knows which partitions have state, and
/// asks the share coordinators for the rest.
namespace weir::broker {

void describe_share_offsets(GroupCoordinator& groups, const wire::DescribeShareGroupOffsetsRequest& request,
                            Reply<wire::DescribeShareGroupOffsetsResponse> reply);
/// The group must be empty; it is created if it does not exist.
void alter_share_offsets(GroupCoordinator& groups, const wire::AlterShareGroupOffsetsRequest& request,
                         Reply<wire::AlterShareGroupOffsetsResponse> reply);
void delete_share_offsets(GroupCoordinator& groups, const wire::DeleteShareGroupOffsetsRequest& request,
                          Reply<wire::DeleteShareGroupOffsetsResponse> reply);
/// Lets the group begin at offset 0 in partitions that were added to its topics, whatever share.auto.offset.reset says,
/// so that it misses no record that is written before its members hear of them (KAFKA-20742). Then adds them to the
/// group. Errors: those of the group's coordinator.
void start_added_partitions(GroupCoordinator& groups, const std::string& id, const Assignment& partitions,
                            CoordinatorRuntime::Done done);
/// Deletes the delivery state of the partitions, and then removes them from the group.
void delete_share_state(GroupCoordinator& groups, const std::string& id, const Assignment& partitions,
                        CoordinatorRuntime::Done done);

}  // namespace weir::broker
