#pragma once
#include <string>
#include <vector>

#include "tools/admin/backup/restore.h"

namespace weir::backup {

/// The backup of the options, or else the newest that has the topics. It fails if that is unlikely to be the one that
/// the user means. `present` has the topics of the cluster.
Result<Manifest> choose_backup(Repository& repository, const RestoreOptions& options, const copy::Topics& present,
                               std::vector<std::string>& warnings);

}  // namespace weir::backup
