#pragma once
#include "tools/admin/backup/restore_plan.h"

/// Reads what the plan of a restore depends on. It changes nothing.
namespace weir::backup {

/// All but the contents.
Result<RestoreFacts> gather_restore(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                    const RestoreOptions& options);
/// Reads and checks the objects that a first plan has chosen. With --single-pass, and when a restore is continued, the
/// records are read only if the plan depends on them.
Result<BackupContents> gather_contents(Repository& repository, const RestorePlan& plan, const RestoreOptions& options);
/// A lost piece reads as an empty one. The result refers to the arguments.
OwnPieces own_pieces_of(Repository& repository, const Manifest& manifest, const BackupContents& contents);

}  // namespace weir::backup
