#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cluster/local_cluster.h"

namespace weir::cli {

/// The defaults of `weir cluster up` and `weir demo`.
inline constexpr int kLocalNodes = 3, kLocalKafkaPort = 19092, kLocalHttpPort = 8081;

/// The options of `weir cluster`.
struct ClusterArgs {
  int node = 0;
  std::optional<int> nodes, kafka_port, http_port, controller_port;  // empty if not given
  std::string dir;
  std::vector<std::string> set;
  bool json = false, no_wait = false;

  cluster::LocalCluster cluster() const;
  /// " --dir DIR"; empty for the default directory.
  std::string dir_option() const;
  /// The command line of another subcommand for this cluster, ready to be typed.
  std::string command(std::string_view what) const;
};

/// Checks and writes the nodes' settings, and starts the nodes. Does not wait for them.
Status launch_nodes(const ClusterArgs& args, cluster::LocalCluster& cluster);

}  // namespace weir::cli
