#pragma once
#include <vector>

#include "base/config/config.h"
#include "replication/quorum/voter_set.h"

namespace weir::broker {

/// Checks process.roles against the voters that the node starts with: those of controller.quorum.voters, or else
/// those that its directory was formatted with. Errors: invalid_config, if the node would take another's place or
/// become a cluster of its own by mistake.
Status check_roles(const config::BrokerConfig& config, const std::vector<replication::Voter>& voters,
                   config::Warnings& warnings);

}  // namespace weir::broker
