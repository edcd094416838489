#pragma once
#include "tools/admin/backup/restore_plan.h"

namespace weir::backup {

/// Makes the changes of a plan without objections. Returns how many things the cluster has refused; the repository's
/// watcher has heard of each. It can be repeated with a new plan.
Result<int64_t> carry_out_restore(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                  const RestorePlan& plan, const BackupContents& contents,
                                  const RestoreOptions& options);
/// The last step. It fails if things are `missing`, so that the same command can try them again.
Status finish_restore(client::Client& client, Repository& repository, int64_t missing, const RestoreOptions& options);

}  // namespace weir::backup
