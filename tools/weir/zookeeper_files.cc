#include "tools/weir/zookeeper_files.h"

#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/setup/listen_plan.h"
#include "broker/setup/log_dir.h"

namespace weir::main {
namespace {

constexpr int kUsualControllerPort = 9093;
/// Brokers on one machine often take 9092 to 9094, so their controllers count up from here.
constexpr int kFirstLocalControllerPort = 9191;

/// The lines that make three such brokers one cluster. It guesses that their ids are 1 to 3, if this node's is.
std::string lines_for_three(const config::BrokerConfig& config) {
  const auto own = broker::parse_listener(config.listeners.empty() ? "" : config.listeners.front());
  const std::string host = own ? own->endpoint.host : "";
  const bool one_machine = broker::is_loopback_host(host) && host.find(':') == std::string::npos;
  const int64_t first_id = config.node_id >= 1 && config.node_id <= 3 ? 1 : config.node_id;
  const auto port_of = [&](int64_t place) {
    return one_machine ? kFirstLocalControllerPort + place : kUsualControllerPort;
  };
  std::vector<std::string> voters;
  voters.reserve(3);
  for (int64_t place = 0; place < 3; ++place)
    voters.push_back(fmt::format("{}@{}:{}", first_id + place,
                                 one_machine ? host : fmt::format("HOST{}", first_id + place), port_of(place)));
  return fmt::format("  listeners={},CONTROLLER://{}:{}\n  controller.quorum.voters={}",
                     fmt::join(config.listeners, ","), one_machine ? host : "", port_of(config.node_id - first_id),
                     fmt::join(voters, ","));
}

}  // namespace

std::string advice_on_zookeeper(const config::BrokerConfig& config, const std::string& zookeeper) {
  if (zookeeper.empty() || !config.controller_quorum_voters.empty() ||
      !config.controller_quorum_bootstrap_servers.empty())
    return {};
  return fmt::format(
      "Weir has no ZooKeeper, so zookeeper.connect does not join brokers, and this node would be a cluster of its own. "
      "For a single node, "
      "remove that line. For a new cluster of three, replace it and `listeners` with these lines; "
      "controller.quorum.voters has the ids and hosts of all three, and is the same in each file:\n{}",
      lines_for_three(config));
}

Status check_new_node_with_zookeeper(const config::BrokerConfig& config, const std::string& zookeeper) {
  const std::string advice = advice_on_zookeeper(config, zookeeper);
  if (advice.empty() || zookeeper.find(',') >= zookeeper.find('#')) return {};
  return Error(ErrorCode::invalid_config, "config", fmt::format("{}: {}", config.path, advice));
}

}  // namespace weir::main
