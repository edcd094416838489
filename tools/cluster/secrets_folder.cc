#include "tools/cluster/secrets_folder.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "tools/cluster/local_cluster.h"

namespace weir::cluster {

void use_secrets_of_local_cluster(const std::filesystem::path& properties) {
  if (std::getenv("WEIR_SECRETS_DIR") != nullptr) return;
  std::error_code unknown;
  const std::filesystem::path file = std::filesystem::absolute(properties, unknown).lexically_normal();
  const LocalCluster cluster(file.parent_path().string());
  const auto runs_from_it = [&](int node) { return cluster.file(node, ".properties") == file; };
  if (unknown || cluster.stored_cluster_id().empty() || std::ranges::none_of(cluster.nodes(), runs_from_it)) return;
  const std::filesystem::path folder = file.parent_path() / "secrets";
  if (::mkdir(folder.c_str(), S_IRWXU) == 0 || errno == EEXIST) ::setenv("WEIR_SECRETS_DIR", folder.c_str(), 0);
}

}  // namespace weir::cluster
