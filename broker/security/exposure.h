#pragma once
#include <optional>
#include <vector>

#include "base/views/problems.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {

/// A node's settings decide who may be able to submit jobs and receivers to it.
enum class Reach : uint8_t {
  this_machine,
  users,      // on other machines, after a login or with the token
  strangers,  // on other machines, without either
};
Reach reach_of(const config::BrokerConfig& config, const ListenPlan& plan);

/// Whether HTTP without logins is as closed to readers on other machines as Kafka's port. A node that is told to trust
/// its network, and has no token, lets them read.
bool guards_http_reads(const config::BrokerConfig& config);

/// The finding `listener_open`, if the node listens beyond loopback without authentication: for clients, controllers,
/// HTTP or StatsD. That is a warning only if it undoes other protection. `bound` has the actual addresses of the first
/// two.
std::optional<service::Finding> find_exposure(const config::BrokerConfig& config, const ListenPlan& plan,
                                              const std::vector<ListenerSpec>& bound);

}  // namespace weir::broker
