#pragma once
#include <vector>

#include "broker/coordinators/group/classic_group.h"
#include "broker/coordinators/group/offset_store.h"

namespace weir::broker {

/// The committed offsets of a group that are older than `retention_ms` at `now` (KIP-211). For an empty group, the time
/// counts from when its last member left or from a later commit; if it never had members, from the commit. For a stable
/// group it counts from the commit, too, but topics that a member subscribes to do not expire. An offset committed with
/// its own retention (OffsetCommit v2-4) uses that instead. Kafka: OffsetMetadataManager,
/// ClassicGroup.offsetExpirationCondition.
std::vector<TopicPartition> expired_offsets(const ClassicGroup& group, const OffsetStore::Offsets& offsets,
                                            WallMillis now, int64_t retention_ms);
/// The same for a consumer group that subscribes to these topics: the time always counts from the commit, or from
/// `not_before` if that is later.
std::vector<TopicPartition> expired_offsets(const std::set<std::string>& subscriptions, WallMillis not_before,
                                            const OffsetStore::Offsets& offsets, WallMillis now, int64_t retention_ms);

}  // namespace weir::broker
