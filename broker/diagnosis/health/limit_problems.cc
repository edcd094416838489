// Words the limits that limits.h has named.
#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/ranges.h>

#include "base/text/counts.h"
#include "broker/diagnosis/health/limits.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/health/stall_watch.h"

namespace weir::broker::health {
namespace {

/// The share of the time in which the limit was reached.
double share_at_limit(const service::LoadView& load, service::Limit limit) {
  switch (limit) {
    case service::Limit::disk_bytes:
    case service::Limit::disk_operations:
      return load.disk_backed_up_ratio;
    case service::Limit::link:
      return load.held_back_ratio;
    case service::Limit::loop:
      return load.loop_ratio;
    case service::Limit::memory:
      return load.memory_waits_ratio;
  }
  return 0;
}

bool clients_time_out(const Facts& f, const service::NodeView& node) {
  return std::ranges::any_of(f.cluster.nodes, [&](const service::NodeView& leader) {
    return leader.load && leader.load->timed_out && (leader.id == node.id || waits_for(leader, node.id));
  });
}

/// Such a stall is no problem of its own, so the limit has to tell of it.
bool stalls_under_load(const Facts& f, const service::NodeView& node) {
  const auto is_its_stall = [&](const service::Finding& found) {
    return (found.kind == "partitions_stalled" || found.kind == "replicas_stalled") &&
           std::ranges::any_of(f.cluster.nodes, [&](const service::NodeView& leader) {
             return found.subject == stall_subject(leader.id, node.id);
           });
  };
  return has_busy_disk(node) && std::ranges::any_of(f.findings.found, is_its_stall);
}

}  // namespace

void add_limit_problem(const Facts& f, const service::NodeView& node, ProblemList& out) {
  using service::Limit;
  if (!node.load || !node.load->limit) return;
  const service::LoadView& load = *node.load;
  const Limit limit = *load.limit;
  const bool time_out = clients_time_out(f, node), stalls = stalls_under_load(f, node);
  const bool by_requests = limit == Limit::loop || limit == Limit::disk_operations;
  const bool of_disk = limit == Limit::disk_bytes || limit == Limit::disk_operations;
  const std::set<BrokerId> fallen = limit == Limit::link ? fallen_links(node, f.cluster.nodes) : std::set<BrokerId>();
  const bool disk_fell = of_disk && has_fallen_disk(node, f.cluster.nodes);
  std::vector<std::string> why;
  if (disk_fell) why.emplace_back("The disk has delivered more than twice as much before, so check it first.");
  if (!fallen.empty())
    why.push_back(fmt::format("The network to {} has delivered more than twice as much before, so check it first.",
                              nodes_text(fallen)));
  if (time_out) why.emplace_back("Clients time out.");
  if (stalls) why.emplace_back("Some of its replicas have not advanced for seconds.");
  if (limit == Limit::loop && 4 * load.loop_starved_ratio >= load.loop_ratio)
    why.push_back(fmt::format("It waits for a processor {:.0f} % of the time, so give it more CPU first.",
                              100 * load.loop_starved_ratio));
  if (const std::string& clients = by_requests ? load.most_requests : load.most_bytes; !clients.empty())
    why.push_back(fmt::format("Its clients with the most {}: {}.", by_requests ? "requests" : "bytes", clients));
  std::set<BrokerId> peers(load.awaited.begin(), load.awaited.end());
  peers.erase(node.id);

  const std::string name = std::to_string(node.id);
  service::NamedValues values{{{"name", name},
                               {"why", fmt::format("{}", fmt::join(why, " "))},
                               {"n", std::lround(100 * share_at_limit(load, limit))}}};
  if (limit == Limit::link) values.all.emplace_back("peers", nodes_text(peers));
  if (of_disk) {
    values.all.emplace_back("rate", fmt::format("{:.1f} MiB/s", load.disk_bytes_rate / (1 << 20)));
    values.all.emplace_back("operations", grouped(std::lround(load.disk_operations_rate)));
  }
  out.add(fmt::format("{}_at_limit", name_of(limit)), name, {"/cluster", "weir client ls"}, std::move(values))
      .severity = time_out || stalls || disk_fell || !fallen.empty() ? Severity::warning : Severity::info;
}

}  // namespace weir::broker::health
