#include "tools/cli/health/address_probe.h"

#include <algorithm>
#include <future>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "base/wire/messages/weir_node_view.h"
#include "tools/admin/manage/errors.h"
#include "tools/cli/health/node_storage.h"
#include "tools/cli/health/own_problems.h"

namespace weir::cli {
namespace {

/// Fails if the address leads nowhere, to another cluster or to another node. A slow reply says nothing about it.
Status try_address(const io::Endpoint& at, const client::ConnectionOptions& options, BrokerId node,
                   const std::optional<std::string>& cluster_id, bool may_ask_for_id) {
  using View = wire::WeirNodeViewRequest;
  const auto stranger = [&](const std::string& who) {
    return Error::reason(ErrorCode::connection_failed, "client", fmt::format("{} leads to {}", at.to_string(), who));
  };
  auto opened = client::Connection::open(at, options);
  if (opened.code() == ErrorCode::request_timed_out) opened = client::Connection::open(at, options);
  if (!opened) return opened.error();
  client::Connection& connection = **opened;
  const auto cluster = connection.call<wire::MetadataRequest, wire::MetadataResponse>({});
  if (cluster && cluster->cluster_id != cluster_id) return stranger("another cluster");
  if (!cluster || !may_ask_for_id || !connection.has_api(View::kApiKey)) return {};
  const auto view = connection.call<View, wire::WeirNodeViewResponse>({.wanted = View::kDamage, .only_time = true});
  if (view && view->error_code == 0 && view->node_id != node) return stranger(fmt::format("node {}", view->node_id));
  return {};
}

service::ProblemView address_problem(BrokerId node, const std::string& address, const std::string& why) {
  return {.kind = "address_unreachable",
          .subject = std::to_string(node),
          .since_ms = wall_clock_ms(),
          .message = fmt::format("Clients on this machine cannot reach node {} at {}, which it advertises. Check its "
                                 "advertised.listeners, and the network from here. The error: {}",
                                 node, address, why),
          .next = fmt::format("weir config describe broker {}", node),
          .button = {.label = "open", .path = "/cluster"},
          .link = "/cluster",
          .values = {{{"node", node}, {"address", address}, {"why", why}}},
          .effect = "locked_out"};
}

}  // namespace

Result<Diagnosis> with_probed_addresses(client::Client& client, const Diagnosis& diagnosis) {
  const auto is_known = [&](BrokerId node) {
    return std::ranges::any_of(diagnosis.problems, [&](const Diagnosis::Problem& p) {
      return (p.kind == "node_down" || p.kind == "node_silent") && p.subject == std::to_string(node);
    });
  };
  // A node that has not joined its cluster holds the request back.
  if (std::ranges::count(diagnosis.problems, "node_starting", &Diagnosis::Problem::kind) > 0) return diagnosis;
  const auto cluster = client.call_any<wire::MetadataRequest, wire::MetadataResponse>({});
  if (!cluster) return diagnosis;
  const bool may_ask_for_id = may_describe_cluster(client);  // the nodes would log each denial
  std::map<BrokerId, std::pair<io::Endpoint, std::future<Status>>> tries;
  for (const auto& broker : cluster->brokers) {
    if (is_known(broker.node_id)) continue;
    const io::Endpoint at{broker.host, static_cast<uint16_t>(broker.port)};
    tries[broker.node_id] = {at, std::async(std::launch::async, try_address, at, client.options().connection,
                                            broker.node_id, cluster->cluster_id, may_ask_for_id)};
  }
  std::vector<service::ProblemView> problems;
  for (auto& [node, tried] : tries)
    if (const Status reached = tried.second.get(); !reached)
      problems.push_back(address_problem(node, tried.first.to_string(), manage::explain(reached.error())));
  return with_own_problems(diagnosis, std::move(problems), "Some clients cannot connect.");
}

}  // namespace weir::cli
