// The rule "slow": blames the latencies that the nodes measure on a disk, a link or a node.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker::health {
namespace {

using service::LatencyView;
using service::NodeView;
/// For each node, the nodes with which its round trips are slow, and how long they take.
using SlowLinks = std::map<BrokerId, std::map<BrokerId, int64_t>>;

constexpr int64_t kSlowerFactor = 5, kSlowAmongOthersMs = 250, kSlowAnywhereMs = 500;

/// A latency that has always been modest is no problem.
bool is_too_slow(const Facts& f, const LatencyView& latency) {
  if (!latency.high_ms) return false;
  const auto is_quicker = [&](const LatencyView& other) {
    return other.of == latency.of && other.usual_ms <= *latency.high_ms / kSlowerFactor;
  };
  const auto has_quicker = [&](const NodeView& node) { return std::ranges::any_of(node.latencies, is_quicker); };
  return *latency.high_ms >= kSlowAnywhereMs || is_quicker(latency) ||
         (*latency.high_ms >= kSlowAmongOthersMs && std::ranges::any_of(f.cluster.nodes, has_quicker));
}

std::string latency_text(int64_t ms) {
  return ms < 1000 ? fmt::format("{}ms", ms / 10 * 10) : fmt::format("{:.1f}s", static_cast<double>(ms) / 1000);
}

bool has_finding_of_node(const Facts& f, std::string_view kind, BrokerId node) {
  return std::ranges::any_of(f.findings.found, [&](const service::Finding& found) {
    return found.kind == kind && found.subject == std::to_string(node);
  });
}

/// Returns whether the disk is slow.
bool add_slow_disk(const Facts& f, const NodeView& node, ProblemList& out) {
  const bool was_busy = node.load && node.load->disk_was_busy;
  const auto disk = std::ranges::find_if(node.latencies, [&](const LatencyView& latency) {
    const bool blames_disk = latency.of == LatencyView::Of::unqueued_write ||
                             (latency.of == LatencyView::Of::disk && !was_busy);
    return blames_disk && is_too_slow(f, latency);
  });
  if (disk == node.latencies.end()) return false;
  out.add("disk_slow", std::to_string(node.id), {"/cluster", "weir node ls"},
          {{{"node", node.id}, {"took", latency_text(*disk->high_ms)}, {"took_ms", *disk->high_ms}}});
  return true;
}

/// A node with more slow links than any of its peers is what these links have in common.
void add_slow_links(const SlowLinks& links, ProblemList& out) {
  const auto add = [&](std::string subject, BrokerId node, const std::set<BrokerId>& peers, int64_t took_ms) {
    out.add("link_slow", std::move(subject), {"/replication", "weir node ls"},
            {{{"node", node}, {"peers", nodes_text(peers)}, {"took", latency_text(took_ms)}, {"took_ms", took_ms}}});
  };
  std::set<BrokerId> blamed;
  for (const auto& [node, peers] : links) {
    std::set<BrokerId> with_fewer;
    int64_t worst_ms = 0;
    for (const auto& [peer, took_ms] : peers) {
      if (links.at(peer).size() < peers.size()) with_fewer.insert(peer);
      worst_ms = std::max(worst_ms, took_ms);
    }
    if (with_fewer.size() < peers.size()) continue;
    blamed.insert(node);
    add(std::to_string(node), node, with_fewer, worst_ms);
  }
  for (const auto& [node, peers] : links)
    for (const auto& [peer, took_ms] : peers)
      if (node < peer && !blamed.contains(node) && !blamed.contains(peer))
        add(fmt::format("{}-{}", node, peer), node, {peer}, took_ms);
}

/// The node's own finding of this kind knows more: TLS or the login fails.
void add_cut_links(const Facts& f, const NodeView& node, ProblemList& out) {
  const std::set<BrokerId> peers = unreachable_from(f, node.id);
  if (peers.empty() || has_finding_of_node(f, "peer_unreachable", node.id)) return;
  const std::string why = nodes_text(peers) +
                          ", although both sides run. Check the network between them, and the advertised address of "
                          "the listener between brokers.";
  out.add("peer_unreachable", std::to_string(node.id), {"/cluster", look_at_log(f, node.id)},
          {{{"name", std::to_string(node.id)}, {"why", why}, {"n", std::ssize(peers)}}});
}

}  // namespace

std::set<BrokerId> unreachable_from(const Facts& f, BrokerId node) {
  std::set<BrokerId> out;
  const auto from = std::ranges::find(f.cluster.nodes, node, &NodeView::id);
  if (from == f.cluster.nodes.end() || !service::responds(*from)) return out;
  for (const NodeView& peer : f.cluster.nodes)
    if (service::responds(peer) && std::ranges::count(from->unreachable, peer.id) > 0) out.insert(peer.id);
  return out;
}

void add_slow_problems(const Facts& f, ProblemList& out) {
  // A fault of a node makes its links seem slow, too, and so does more load than it can take.
  std::set<BrokerId> sound;
  for (const NodeView& node : f.cluster.nodes) {
    add_cut_links(f, node, out);
    if (add_slow_disk(f, node, out)) continue;
    add_limit_problem(f, node, out);
    if (service::responds(node) && !node.storage_problem && !(node.load && node.load->was_busy) &&
        !has_finding_of_node(f, "node_overloaded", node.id))
      sound.insert(node.id);
  }
  SlowLinks links;
  for (const NodeView& node : f.cluster.nodes) {
    for (const LatencyView& latency : node.latencies) {
      if (!sound.contains(node.id) || !sound.contains(latency.peer) || !is_too_slow(f, latency)) continue;
      int64_t& took_ms = links[node.id][latency.peer];
      links[latency.peer][node.id] = took_ms = std::max(took_ms, *latency.high_ms);
    }
  }
  add_slow_links(links, out);
}

}  // namespace weir::broker::health
