#pragma once
#include "base/service/saved_state.h"
#include "tools/admin/backup/repository.h"

namespace weir::backup {

/// Adds a backup of the cluster. Unless `full` is set, it builds on that cluster's newest one, or on what an
/// interrupted run has stored. A partition that the cluster cannot serve does not fail it; see BackupSummary::unread().
Result<BackupSummary> create_backup(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                    bool full);

}  // namespace weir::backup
