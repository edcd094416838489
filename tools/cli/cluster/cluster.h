#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cluster/local_cluster.h"
#include "tools/cluster/local_security.h"

namespace weir::cli {

/// The defaults of `weir cluster up` and `weir demo`.
inline constexpr int kLocalNodes = 3, kLocalKafkaPort = 19092, kLocalHttpPort = 8081;

/// The options of `weir cluster`.
struct ClusterArgs {
  std::optional<int> node, nodes, kafka_port, http_port, controller_port;  // empty if not given
  std::optional<int64_t> lines;
  int timeout_s = 300;
  std::string dir, rack;
  std::vector<std::string> set, racks;
  bool json = false, no_wait = false, allow_drills = false, follow = false, secure = false, store = false;
  std::string command_config{};
  cluster::StoreAdmin store_admin{};  // needed for `secure`

  cluster::LocalCluster cluster() const;
  /// " --dir DIR"; empty for the default directory.
  std::string dir_option() const;
  /// The command line of another subcommand for this cluster, ready to be typed.
  std::string command(std::string_view what) const;
};

/// Checks and writes the nodes' settings, and starts the nodes. Does not wait for them.
Status launch_nodes(const ClusterArgs& args, cluster::LocalCluster& cluster);

/// The node that the command line names, or all if it names none. Errors: there is no such node or cluster.
Result<std::vector<int>> chosen_nodes(const ClusterArgs& args, const cluster::LocalCluster& cluster);
/// Sends SIGTERM, and waits for the node's end.
Status stop_node(const ClusterArgs& args, const cluster::LocalCluster& cluster, int node);
/// The option that other commands need to reach this cluster; empty if they find it by themselves.
std::string address_option(const ClusterArgs& args);

/// How clients get into a secure cluster.
std::string local_security_text(const ClusterArgs& args);

// Subcommands that have other files.
Status list_local_nodes(const ClusterArgs& args);
Status print_node_logs(const ClusterArgs& args);
Status restart_nodes(const ClusterArgs& args);
Status remove_local_node(const ClusterArgs& args);

}  // namespace weir::cli
