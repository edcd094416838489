#pragma once
#include <string>
#include <vector>

#include "tools/admin/backup/prune_plan.h"
#include "tools/admin/backup/repository.h"

namespace weir::backup {

struct Pruned {
  std::vector<int64_t> removed{}, kept{};
  int64_t freed_bytes = 0;
  copy::Review review{};
  std::vector<std::string> last_of_topics{}, last_of_records{};  // see PrunePlan
};
/// Removes backups, and the objects that no other needs. Removes nothing if the review has an objection. Its warnings
/// go to the watcher before anything is removed.
Result<Pruned> prune_backups(Repository& repository, const PruneOptions& options);

}  // namespace weir::backup
