#include "broker/diagnosis/clients/client_list.h"

#include <map>
#include <set>

#include "base/metrics/exposition.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "broker/diagnosis/clients/client_views.h"
#include "broker/diagnosis/clients/refusal_text.h"
#include "broker/security/rights/quota_connections.h"

namespace weir::broker {
namespace {

constexpr const char* kClientsPath = "/v1/clients";
constexpr Duration kClientsTimeout = 3s;

/// A response that waits for the other nodes.
struct ClientGathering {
  service::Respond respond;
  std::vector<service::ClientsView> views;  // this node's comes first
  std::set<BrokerId> missing{};
  size_t due = 1;

  void arrived() {
    if (--due > 0) return;
    service::ClientsView all = merge_clients(views);
    all.time_ms = views[0].time_ms;
    all.missing_nodes.assign(missing.begin(), missing.end());
    respond(service::json_reply(JsonWriter().value(all).take()));
  }
};

/// Each node reduces its own list to the user's rights.
void gather_clients(LocalNode& node, const auth::Rights& rights, std::string_view query,
                    const service::Respond& respond) {
  const std::string prefix = query_value(query, "prefix");
  const Services& parts = node.services();
  const auto gathering = std::make_shared<ClientGathering>(ClientGathering{respond});
  gathering->views.push_back(clients_view(*parts.clients, rights, node.runtime.now(), node.runtime.wall_now(), prefix));
  if (query_value(query, "local") == "true") return gathering->arrived();
  std::map<BrokerId, bool> alive;
  const replication::VoterSet voters = parts.quorum.voters();
  for (const replication::Voter& voter : voters.all()) alive[voter.id] = true;
  for (const auto& [id, broker] : parts.image().brokers) alive[id] = !broker->fenced;
  alive.erase(node.node_id());
  for (const auto& [id, is_alive] : alive) {
    gathering->missing.insert(id);
    if (!is_alive) continue;
    ++gathering->due;
    node.call(
        id,
        {.method = "GET", .path = kClientsPath, .query = "local=true&prefix=" + url_encoded(prefix), .rights = rights},
        kClientsTimeout, [gathering, from = id](const Result<service::Reply>& reply) {
          if (auto view = JsonFields::parse<service::ClientsView>(reply && reply->status == 200 ? reply->body : "")) {
            gathering->views.push_back(std::move(*view));
            gathering->missing.erase(from);
          }
          gathering->arrived();
        });
  }
  gathering->arrived();
}

}  // namespace

void ClientList::add_routes(service::RouteTable& routes) {
  const auto handle = [&node = node_](const service::Request& request, const service::Respond& respond) {
    node.runtime.post([&node, rights = request.rights, query = request.query, respond] {
      gather_clients(node, rights, query, respond);
    });
  };
  routes.add({.method = "GET",
              .path = kClientsPath,
              .permission = service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
              .handle = handle,
              .for_commands = true});
}

void ClientList::add_metrics(metrics::Exposition& out) {
  for (const auto& [labels, count] : node_.services().clients->totals())
    out.add(metrics::Metric::request_errors, count, {labels.first, labels.second});
}

void ClientList::add_findings(service::Findings& findings) {
  for (service::Finding& finding : refusal_findings(*node_.services().clients, !node_.authority.enforces(),
                                                    node_.runtime.now(), node_.runtime.wall_now()))
    findings.found.push_back(std::move(finding));
  add_churn_findings(node_.services().clients->churn, node_.runtime.now(), node_.runtime.wall_now(), findings.found);
}

void ClientList::add_usage(std::vector<service::Usage>& usage) {
  for (const ConnectionQuotas::Use& use : node_.services().connection_quotas->use()) {
    usage.push_back({use.what, use.open, use.limit,
                     std::string("Look for a client that leaves connections open, or raise ") + use.setting + ".",
                     "weir client ls"});
  }
}

}  // namespace weir::broker
