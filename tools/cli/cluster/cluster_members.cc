// The subcommands of `weir cluster` that also talk to its nodes: restart and remove.
#include <algorithm>
#include <chrono>
#include <filesystem>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "base/wire/messages/list_partition_reassignments.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/cli/cluster/cluster.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/node_settings.h"

namespace weir::cli {
namespace {

/// Whether a move is adding this replica.
bool is_being_added(const Result<wire::ListPartitionReassignmentsResponse>& moving, const TopicPartition& id,
                    BrokerId node) {
  if (!moving) return false;
  for (const auto& topic : moving->topics)
    for (const auto& p : topic.partitions)
      if (topic.name == id.topic && p.partition_index == id.partition)
        return std::ranges::count(p.adding_replicas, node) > 0;
  return false;
}

/// A partition that lacks a replica in its ISR; empty if there is none. With `only`, just that node's replicas count,
/// and only those that have a leader to catch up with. The new replicas of a move never count.
Result<std::string> first_out_of_sync(client::Client& client, std::optional<int> only) {
  using Moving = wire::ListPartitionReassignmentsResponse;
  TRY_ASSIGN(const auto metadata, client.metadata(std::nullopt));
  std::optional<Result<Moving>> moving;
  for (const auto& topic : metadata.topics) {
    for (const auto& p : topic.partitions) {
      const TopicPartition id{topic.name.value_or(""), p.partition_index};
      for (const BrokerId node : moves::except(p.replica_nodes, p.isr_nodes)) {
        if (only && (node != *only || p.leader_id == kNoBroker)) continue;
        if (!moving) moving.emplace(client.call_any<wire::ListPartitionReassignmentsRequest, Moving>({}));
        if (!is_being_added(*moving, id, node))
          return fmt::format("{} is not in sync on node {}", id.to_string(), node);
      }
    }
  }
  return std::string();
}

/// Asks the node `via`. One that has just started has seen itself leave the ISRs, which the others may not have yet.
Status await_in_sync(const ClusterArgs& args, const cluster::LocalCluster& local, int via, std::optional<int> only) {
  TRY_ASSIGN(client::Client client, connect({.bootstrap = local.kafka_address(via),
                                             .dir = args.dir,
                                             .timeout_s = args.timeout_s,
                                             .command_config = args.command_config,
                                             .runs_nodes = true,
                                             .timeout_given = true}));
  for (client::Patience patience(args.timeout_s * 1000);;) {
    TRY_ASSIGN(const std::string lagging, first_out_of_sync(client, only));
    show_progress(lagging);
    if (lagging.empty()) return {};
    if (!patience.pause()) {
      return failed(fmt::format("{} after {} s, so no further node is restarted; {} shows what the nodes do", lagging,
                                args.timeout_s, args.command("logs -n 20")));
    }
  }
}

/// A node that is frozen or stopped holds up the others, so all of those come first, and together.
Result<std::vector<int>> revive_nodes(const ClusterArgs& args, cluster::LocalCluster& local, std::vector<int> ids) {
  std::erase_if(ids, [&](int id) { return local.state(id) == cluster::NodeState::running; });
  for (const int id : ids) {
    if (local.pid(id)) TRY(stop_node(args, local, id));
    TRY(local.start(id));
  }
  for (const int id : ids) {
    TRY(local.await_ready(id, std::chrono::seconds(args.timeout_s)));
    fmt::print("Node {} serves.\n", id);
  }
  return ids;
}

}  // namespace

Status restart_nodes(const ClusterArgs& args) {
  cluster::LocalCluster local = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, chosen_nodes(args, local));
  for (const int id : ids) {
    const auto path = local.file(id, ".properties");
    TRY(cluster::check_properties(path.string(), cluster::properties_text(path)));
  }
  // No node stops unless its return can be watched.
  const ClusterOptions as_admin{.dir = args.dir, .command_config = args.command_config, .runs_nodes = true};
  TRY_ASSIGN(const client::CommandConfig config, command_config_of(as_admin));
  if (!config.security && !cluster::is_plaintext(local.properties(ids[0])))
    return usage("this waits for the nodes as their client, so it needs --command-config FILE");
  TRY_ASSIGN(const std::vector<int> revived, revive_nodes(args, local, ids));
  cluster::KnownClusters::of_user().remember(args.dir);
  if (!args.node || !revived.empty())
    TRY(await_in_sync(args, local, revived.empty() ? ids[0] : revived.back(), args.node));
  for (const int id : moves::except(ids, revived)) {
    TRY(stop_node(args, local, id));
    TRY(local.start(id));
    TRY(local.await_ready(id, std::chrono::seconds(args.timeout_s)));
    TRY(await_in_sync(args, local, id, args.node));
    fmt::print("Node {} is restarted and back in sync.\n", id);
    (void)std::fflush(stdout);
  }
  return {};
}

Status remove_local_node(const ClusterArgs& args) {
  const cluster::LocalCluster local = args.cluster();
  TRY(chosen_nodes(args, local));
  const int id = *args.node;
  if (std::ranges::count(local.voters(), id) > 0) {
    return usage(
        fmt::format("node {0} is one of the cluster's controllers, so it has to stay; after `weir node drain {0}` it "
                    "holds no partitions",
                    id));
  }
  TRY_ASSIGN(client::Client client,
             connect({.bootstrap = "", .dir = args.dir, .command_config = args.command_config, .runs_nodes = true}));
  TRY_ASSIGN(const moves::Layout layout, moves::read_layout(client));
  TRY(moves::check_empty(layout, id));
  if (local.pid(id)) TRY(stop_node(args, local, id));
  if (layout.node(id)) TRY(moves::unregister(client, id));
  const auto aside = std::filesystem::path(args.dir) / fmt::format("removed-{}-{}", id, wall_clock_ms());
  std::filesystem::create_directory(aside);
  for (const auto& path : {aside.parent_path() / fmt::format("data-{}", id), local.file(id, ".log"),
                           local.file(id, ".out"), local.file(id, ".pid"), local.file(id, ".properties")}) {
    if (std::filesystem::exists(path)) std::filesystem::rename(path, aside / path.filename());
  }
  fmt::print("Node {} is removed. Its files are in {}, which you may delete.\n", id, aside.string());
  return {};
}

}  // namespace weir::cli
