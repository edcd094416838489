#pragma once
#include "base/util/version_levels.h"
#include "tools/admin/client/client.h"

namespace weir::client {

/// What a node says about `weir.version`.
struct NodeLevels {
  WeirVersion highest = kLevel0_1;       // that the node understands; Kafka counts as the first
  std::optional<WeirVersion> cluster{};  // releases up to 0.2.0 may not know it
};
Result<NodeLevels> levels_of(Connection& node);

/// The level at which the cluster works. If no node knows it, that is the lowest among the brokers that respond.
Result<WeirVersion> cluster_level(Client& client);

}  // namespace weir::client
