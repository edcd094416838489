#pragma once
#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/list_partition_reassignments.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

/// Starts, redirects or cancels reassignments (KIP-455). While one lasts, the partition has its old and its new
/// replicas; plan_change() ends it.
Result<ControllerDecision<wire::AlterPartitionReassignmentsResponse>> decide(
    const ControllerContext& c, const wire::AlterPartitionReassignmentsRequest& r);
Result<ControllerDecision<wire::ListPartitionReassignmentsResponse>> decide(
    const ControllerContext& c, const wire::ListPartitionReassignmentsRequest& r);

}  // namespace weir::replication
