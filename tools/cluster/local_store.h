#pragma once
#include <string>

#include "base/util/result.h"
#include "tools/cluster/local_cluster.h"

/// The folder that a local cluster has as its store, on request.
namespace weir::cluster {

inline constexpr const char* kStoreKey = "weir.remote.storage";

/// The absolute path of that folder for the cluster in `dir`.
std::string store_folder(const std::string& dir);
/// Whether all nodes use it. A store elsewhere may serve others, too.
bool uses_store_folder(const LocalCluster& cluster);

/// Renames the folder, so that the nodes miss it as they would a volume that is not mounted.
Status hide_store(const std::string& dir);
/// Undoes that, also for a process that has died. Succeeds if the folder is not hidden.
Status put_store_back(const std::string& dir);

}  // namespace weir::cluster
