#pragma once
#include <string>

#include "base/wire/messages/weir_tiers.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

/// This is the only fence of a tier (replication/tier/README.md).
///
/// - Only the partition's present leader changes its tier, and only from the version that it has seen. So asking twice
///   changes nothing. A refusal needs no answer: a leader goes by the metadata alone.
/// - Neither the start nor the end ever falls.
/// - A tier is created only after all running brokers have read the store's marker.
/// - The marker is replaced only while there is no tier.
Result<ControllerDecision<wire::WeirTiersResponse>> decide(const ControllerContext& c, const wire::WeirTiersRequest& r);

/// Refuses settings that are above the cluster's level, would compact a tier, or drop it without
/// remote.log.delete.on.disable. Adds the records that delete the tiers of a topic that is turned off.
PartError settle_tiers(const ControllerContext& c, ConfigType type, const std::string& resource, const ConfigMap& after,
                       MetadataRecords& out);

/// Refuses new settings of a tiered topic that promise records on the disks for longer than they are kept at all.
/// Kafka: LogConfig.validateRemoteStorageRetentionTime and …Size.
PartError check_local_retention(const ControllerContext& c, const ConfigMap& before, const ConfigMap& after);

}  // namespace weir::replication
