#pragma once
#include <filesystem>

namespace weir::cluster {

/// Unless WEIR_SECRETS_DIR is set, sets it to the folder `secrets` of the local cluster whose node runs from this file,
/// and creates that folder. Does nothing for other nodes. Call it before the process has threads.
void use_secrets_of_local_cluster(const std::filesystem::path& properties);

}  // namespace weir::cluster
