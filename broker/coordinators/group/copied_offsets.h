#pragma once
#include "base/wire/messages/weir_copy.h"
#include "broker/coordinators/group/group_coordinator.h"

/// The offsets of topics that are copies (base/cluster/copy_mark.h).
namespace weir::broker {

/// Takes offsets that were committed in another cluster, by the rules in tools/admin/copy/copies.h.
void commit_copied_offsets(GroupCoordinator& groups, const wire::WeirCopyOffsetsRequest& request,
                           const Reply<wire::WeirCopyOffsetsResponse>& reply);

/// Gives the group's offsets of marked topics a new time once they have used a little of their retention. So they
/// expire neither under the mark nor right after the release.
ErrorCode renew_offsets_of_copies(LedGroups& led, const std::string& group, int64_t retention_ms);

}  // namespace weir::broker
