// Problems of nodes, their disks and the metadata quorum.
#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/version_levels.h"
#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/health/resource_trends.h"

namespace weir::broker::health {
namespace {

using service::NodeView;

constexpr int64_t kDiskWarningPercent = 90, kDiskCriticalPercent = 97;
constexpr int64_t kAmpleDiskBytes = int64_t{10} << 30;

const service::Finding* finding_of_node(const Facts& f, std::string_view kind, BrokerId node) {
  for (const service::Finding& found : f.findings.found)
    if (found.kind == kind && found.subject == std::to_string(node)) return &found;
  return nullptr;
}

ProblemView& add_of_node(ProblemList& out, std::string_view kind, BrokerId node, std::string next,
                         service::NamedValues values = {}) {
  values.all.emplace_back("node", node);
  return out.add(kind, std::to_string(node), {"/cluster", std::move(next)}, std::move(values));
}

/// Whether the voter's node follows the quorum from another log directory, and so without a vote (KIP-853). An observer
/// stays listed for a while after its last fetch: the more recent of the two is the running one.
bool is_replaced(const service::QuorumVoterView& voter, const service::QuorumView& quorum) {
  return std::ranges::any_of(quorum.voters, [&](const service::QuorumVoterView& other) {
    return other.observer && other.id == voter.id && other.last_caught_up_ms > voter.last_caught_up_ms;
  });
}

void add_quorum_problems(const Facts& f, ProblemList& out) {
  const service::QuorumView& quorum = f.cluster.quorum;
  if (is_lost(quorum)) {
    ProblemView& p = out.add("quorum_lost", "quorum", {"/cluster", f.is_local ? "weir cluster ps" : "weir info"});
    for (const service::JobView& job : f.jobs.jobs)
      if (is_at_work(job)) p.blocks.push_back({"job", job.name});
  } else if (!quorum.leader) {
    out.add("electing", "quorum", {"/cluster", "weir quorum"});
  }
  for (const service::QuorumVoterView& voter : quorum.voters) {
    if (voter.observer) continue;
    const auto node = std::ranges::find(f.cluster.nodes, voter.id, &NodeView::id);
    const bool said_to_be_down = node != f.cluster.nodes.end() && !node->alive;
    if (voter.problem && (!quorum.leader || !said_to_be_down))
      add_of_node(out, "voter_cannot_vote", voter.id, quorum.leader ? "weir quorum" : "weir info",
                  {{{"why", *voter.problem}}});
    else if (!voter.problem && is_replaced(voter, quorum))
      add_of_node(out, "voter_replaced", voter.id, fmt::format("weir quorum remove {}", voter.id));
  }
}

void add_disk_problems(const Facts& f, const NodeView& node, ProblemList& out) {
  if (node.storage_problem) {
    const std::string next = node.storage_problem == service::kDiskFull ? "weir topic ls" : look_at_log(f, node.id);
    ProblemView& p = add_of_node(out, "node_cannot_write", node.id, next, {{{"why", *node.storage_problem}}});
    if (node.storage_problem == service::kDiskFull && node.disk_free_bytes > node.disk_total_bytes.value_or(0) / 2) {
      p.message += " Most of its space is free, so check its inodes (df -i), its quotas and weir.free.bytes.floor.";
      p.next = fmt::format("weir config describe broker {}", node.id);
    }
    const auto writes = [](const NodeView& n) { return n.alive && n.broker && !n.storage_problem; };
    if (node.leaders > 0) p.effect = std::ranges::any_of(f.cluster.nodes, writes) ? "writes_fail" : "no_writes";
  } else if (node.disk_total_bytes > 0 && node.disk_free_bytes) {
    // Rounded down: 99.6 % is not full.
    const int64_t percent = (*node.disk_total_bytes - *node.disk_free_bytes) * 100 / *node.disk_total_bytes;
    // A large disk has room left, and its trend tells when that runs out.
    const bool is_short = *node.disk_free_bytes < kAmpleDiskBytes, is_nearly_full = percent >= kDiskCriticalPercent;
    const service::Finding* uploaded = finding_of_node(f, ResourceTrends::kDiskGivingWay, node.id);
    const int64_t held = *node.disk_total_bytes - *node.disk_free_bytes - (uploaded ? uploaded->count : 0);
    if (held * 100 / *node.disk_total_bytes >= kDiskWarningPercent) {
      ProblemView& p = add_of_node(out, "disk_full", node.id, "weir topic ls", {{{"percent", percent}}});
      p.severity = is_short && is_nearly_full   ? Severity::critical
                   : is_short || is_nearly_full ? Severity::warning
                                                : Severity::info;
      p.of_outage = finding_of_node(f, "uploads_behind", node.id) != nullptr;
    }
  }
  if (node.damaged_replicas.value_or(0) == 0) return;
  for (const bool alone : {true, false}) {
    std::vector<std::string> names;
    std::string topic;
    for (const service::PartitionView& p : f.cluster.partitions) {
      const auto replica = std::ranges::find(p.replica_states, node.id, &service::ReplicaView::broker);
      if (replica == p.replica_states.end() || !replica->damaged || alone != (p.isr == std::vector{node.id})) continue;
      names.push_back(fmt::format("{}-{}", p.topic, p.partition));
      if (topic.empty()) topic = p.topic;
    }
    if (!names.empty())
      add_of_node(out, alone ? "replicas_damaged_alone" : "replicas_damaged", node.id,
                  command_on("topic describe", topic), {{{"names", first_names(names)}}});
  }
}

/// Compares each clock with the median one, so all nodes blame the same.
void add_clock_problems(const Facts& f, ProblemList& out) {
  std::vector<std::pair<int64_t, BrokerId>> clocks;
  for (const NodeView& node : f.cluster.nodes)
    if (node.clock_ahead_ms) clocks.emplace_back(*node.clock_ahead_ms, node.id);
  std::ranges::sort(clocks);
  for (const auto& [ahead_ms, id] : clocks) {
    const auto& [median_ms, other] = clocks[(clocks.size() - 1) / 2];
    if (const int64_t skew_ms = std::abs(ahead_ms - median_ms); skew_ms >= kClockSkewMsMax)
      add_of_node(out, "clock_skew", id, "weir history --since 1h",
                  {{{"other", other}, {"skew_ms", (skew_ms + 500) / 1000 * 1000}}});
  }
}

}  // namespace

std::string nodes_text(const std::set<BrokerId>& nodes) {
  std::string out = nodes.size() == 1 ? "node " : "nodes ";
  for (const BrokerId id : nodes)
    out += fmt::format("{}{}", id == *nodes.begin() ? "" : id == *nodes.rbegin() ? " and " : ", ", id);
  return out;
}

std::string look_at_log(const Facts& f, BrokerId node) {
  return f.is_local ? fmt::format("weir cluster logs {} --tail 50", node) : "weir history --since 1h";
}

void add_node_problems(const Facts& f, ProblemList& out) {
  add_quorum_problems(f, out);
  if (f.starting) {
    add_of_node(out, "node_starting", f.cluster.local_node, "weir info");
    return;
  }
  add_clock_problems(f, out);
  add_slow_problems(f, out);
  add_recurring_problems(f, out);
  const bool local = f.is_local;
  for (const NodeView& node : f.cluster.nodes) {
    if (!node.alive) {
      ProblemView& p = add_of_node(out, "node_down", node.id,
                                   local ? fmt::format("weir cluster start {}", node.id) : look_at_log(f, node.id),
                                   {{{"address", fmt::format("{}:{}", node.host, node.port)}}});
      if (!local) p.message += fmt::format(" Start it on {}; its log says why it ended.", node.host);
    } else if (service::is_silent(node) || !node.uptime_ms) {
      ProblemView& p = add_of_node(out, "node_silent", node.id, local ? "weir cluster ps" : look_at_log(f, node.id));
      p.message += fmt::format(" Check its process on {}, and the network between the nodes.", node.host);
    }
    if (node.safe_mode) add_of_node(out, "node_safe_mode", node.id, "weir job ls");
    if (node.weir_version && node.weir_version < f.cluster.quorum.weir_version)
      add_of_node(out, "node_too_old", node.id, "weir info");
    else if (node.holds_level)
      add_of_node(out, "level_held", node.id, "weir info", {{{"level", node.weir_version.value_or(0)}}});
    else if (node.weir_version.value_or(kNewestLevel) < kNewestLevel)
      add_of_node(out, "node_not_upgraded", node.id, "weir info");
    add_disk_problems(f, node, out);
  }
}

// All nodes share the store, so their findings make one problem. The lowest node gives the cause.
void add_store_problem(const Facts& f, ProblemList& out) {
  std::set<BrokerId> nodes;
  for (const NodeView& node : f.cluster.nodes)
    if (finding_of_node(f, "store_failing", node.id)) nodes.insert(node.id);
  if (nodes.empty()) return;
  ProblemView& p = out.add(
      "store_failing", "store", {"/cluster", fmt::format("weir config describe broker {}", *nodes.begin())},
      {{{"nodes", nodes_text(nodes)}, {"why", finding_of_node(f, "store_failing", *nodes.begin())->detail}}});
  for (const BrokerId node : nodes) {
    const service::Finding* found = finding_of_node(f, "store_failing", node);
    p.since_ms = std::min(p.since_ms.value_or(INT64_MAX), found->since_ms);
    if (p.effect != "unreadable" && (found->effect == "unreadable" || found->effect == "features_wait"))
      p.effect = found->effect;
  }
}

}  // namespace weir::broker::health
