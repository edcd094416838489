#pragma once
#include <string>

#include "base/config/config.h"
#include "base/util/result.h"

/// Older books join brokers with `zookeeper.connect`. Weir ignores that setting, so each of them would be a cluster of
/// its own. `zookeeper` is its value, and empty if there is none.
namespace weir::main {

/// What to write instead; empty unless the node would be alone although it names ZooKeeper.
std::string advice_on_zookeeper(const config::BrokerConfig& config, const std::string& zookeeper);

/// For a node whose directory is about to be formatted without controllers. Errors: invalid_config with the advice, if
/// several ZooKeeper servers show that a cluster is meant. Single nodes usually name one, and keep working.
Status check_new_node_with_zookeeper(const config::BrokerConfig& config, const std::string& zookeeper);

}  // namespace weir::main
