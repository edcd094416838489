#pragma once
#include <string>
#include <vector>

#include "tests/tools/model/scene.h"
#include "tools/admin/backup/restore.h"

/// The command lines for backups. All use the scene's store as their target.
namespace weir::model {

/// Sets `number` if a backup is made. That counts as success, also if it lacks partitions that could not be read.
Command create_command(Scene& scene, int64_t& number, bool full = false);
/// Sets `kept` to the backups that stay.
Command prune_command(Scene& scene, int keep, std::vector<int64_t>& kept);
Command restore_command(Scene& scene, const backup::RestoreOptions& options, const std::string& typed);
/// `weir restore --topics TOPICS`.
Command restore_command(Scene& scene, const std::string& topics);

}  // namespace weir::model
