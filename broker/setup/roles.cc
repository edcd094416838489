#include "broker/setup/roles.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::broker {

Status check_roles(const config::BrokerConfig& config, const std::vector<replication::Voter>& voters,
                   config::Warnings& warnings) {
  const auto mismatch = [](std::string why) { return Error(ErrorCode::invalid_config, "config", std::move(why)); };
  const bool is_static = !config.controller_quorum_voters.empty();
  const char* source = is_static ? "controller.quorum.voters" : "the initial controllers given to `weir format`";
  for (auto voter = voters.begin(); is_static && voter != voters.end(); ++voter) {
    for (auto other = voters.begin(); other != voter; ++other) {
      if (other->id == voter->id || other->endpoint == voter->endpoint) {
        return mismatch(fmt::format("{}: {}@{} and {}@{} have the same {}; each voter needs its own", source, other->id,
                                    other->endpoint.to_string(), voter->id, voter->endpoint.to_string(),
                                    other->id == voter->id ? "id" : "address"));
      }
    }
  }
  const bool is_voter = std::ranges::count(voters, config.node_id, &replication::Voter::id) > 0;
  if (std::ranges::count(config.process_roles, "controller") > 0) {
    if (is_static && !is_voter && config.set.contains("process.roles")) {
      warnings.push_back(
          fmt::format("process.roles has controller, but node.id {} is not in {}, so this node does not vote unless it "
                      "is added with `weir quorum add`",
                      config.node_id, source));
    }
    return {};
  }
  if (is_voter) {
    return mismatch(
        fmt::format("process.roles is broker, but node.id {} is that of a voter in {}; give this node an id of its "
                    "own, or add the role controller if it is that voter",
                    config.node_id, source));
  }
  if (!voters.empty() || !config.controller_quorum_bootstrap_servers.empty()) return {};
  return mismatch(
      "process.roles is broker, but no controller is named; set controller.quorum.bootstrap.servers or "
      "controller.quorum.voters, or process.roles=broker,controller for a cluster of one node");
}

}  // namespace weir::broker
