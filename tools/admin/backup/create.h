#pragma once
#include "tools/admin/backup/target.h"

namespace weir::backup {

/// Adds a backup of the cluster. Unless `full` is set, it builds on that cluster's newest one, or on what an
/// interrupted run has stored.
Result<BackupSummary> create_backup(client::Client& client, Target& target, bool full);

}  // namespace weir::backup
