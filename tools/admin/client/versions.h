#pragma once
#include "base/cluster/version_levels.h"
#include "tools/admin/client/client.h"

namespace weir::client {

/// The level of `weir.version` at which the cluster works; none for Kafka.
Result<std::optional<WeirVersion>> cluster_level(Client& client);

}  // namespace weir::client
