#pragma once
#include <sys/types.h>

#include <filesystem>
#include <vector>

#include "tools/cluster/local_cluster.h"

/// Finds nodes that were started by hand, in /proc.
namespace weir::cluster {

struct ServerProcess {
  pid_t pid = 0;
  std::filesystem::path properties;
};
/// This user's processes of `weir server FILE`.
std::vector<ServerProcess> server_processes();
/// The file to which a process writes its standard error; empty if that is a terminal or a pipe.
std::filesystem::path log_file_of(pid_t pid);

struct OtherServer {
  int node = 0;
  pid_t pid = 0;
  config::Values properties;
};
/// Running members of the cluster whose files are not those of its directory.
std::vector<OtherServer> other_servers(const LocalCluster& cluster);

}  // namespace weir::cluster
