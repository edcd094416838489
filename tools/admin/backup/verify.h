#pragma once
#include <vector>

#include "tools/admin/backup/repository.h"

namespace weir::backup {

enum class Depth : uint8_t {
  listing,  // every object is there, with its size
  contents  // and is read, once for all backups
};
/// A summary of each of these backups, with what is missing or damaged among its problems.
Result<std::vector<BackupSummary>> verify_backups(Repository& repository, const std::vector<int64_t>& numbers,
                                                  Depth depth);

}  // namespace weir::backup
