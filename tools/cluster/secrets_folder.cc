#include "tools/cluster/secrets_folder.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>

#include "tools/cluster/local_cluster.h"

namespace weir::cluster {

void use_secrets_of_local_cluster(const std::filesystem::path& properties) {
  if (std::getenv("WEIR_SECRETS_DIR") != nullptr) return;
  const auto cluster = LocalCluster::of_node(properties);
  if (!cluster) return;
  const std::filesystem::path folder = std::filesystem::path(cluster->dir()) / "secrets";
  if (::mkdir(folder.c_str(), S_IRWXU) == 0 || errno == EEXIST) ::setenv("WEIR_SECRETS_DIR", folder.c_str(), 0);
}

}  // namespace weir::cluster
