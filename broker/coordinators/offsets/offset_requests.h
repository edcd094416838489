#pragma once
#include <string_view>

#include "base/wire/messages/offset_commit.h"
#include "base/wire/messages/offset_delete.h"
#include "base/wire/messages/offset_fetch.h"
#include "base/wire/messages/txn_offset_commit.h"
#include "broker/coordinators/group/group_coordinator.h"

/// The requests for a group's committed offsets. Kafka: OffsetMetadataManager.
namespace weir::broker {

void commit_offsets(GroupCoordinator& groups, const wire::OffsetCommitRequest& request, int16_t version,
                    std::string_view client_id, Reply<wire::OffsetCommitResponse> reply);
/// The offsets count once the marker of the producer's transaction commits them.
void commit_offsets(GroupCoordinator& groups, const wire::TxnOffsetCommitRequest& request, int16_t version,
                    Reply<wire::TxnOffsetCommitResponse> reply);
/// Replies once this node is known to still lead the groups' partitions, so that it returns no offsets that are out of
/// date. It works while too few replicas are in sync, too.
void fetch_offsets(GroupCoordinator& groups, const wire::OffsetFetchRequest& request, int16_t version,
                   Reply<wire::OffsetFetchResponse> reply);
void delete_offsets(GroupCoordinator& groups, const wire::OffsetDeleteRequest& request,
                    Reply<wire::OffsetDeleteResponse> reply);

}  // namespace weir::broker
