#pragma once
#include <optional>
#include <vector>

#include "base/views/problems.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {

/// The finding `listener_open`, if the node listens beyond loopback without authentication: for clients, controllers,
/// HTTP or StatsD. That is a warning only if it undoes other protection. `bound` has the actual addresses of the first
/// two.
std::optional<service::Finding> find_exposure(const config::BrokerConfig& config, const ListenPlan& plan,
                                              const std::vector<ListenerSpec>& bound);

}  // namespace weir::broker
