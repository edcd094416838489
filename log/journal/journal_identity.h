#pragma once
#include "base/io/disk.h"

namespace weir::log {

/// Tells whose journal a file is, in its first block (format.md §2): the incarnations of the directory's last two
/// starts. The state has one of them, whenever a start was interrupted.
struct JournalIdentity {
  uint64_t before = 0, now = 0;
  bool known = false;  // false: written by a version without identities, or damaged

  static Result<JournalIdentity> read(io::Disk& disk, io::FileId journal);
  /// Writes and syncs it.
  Status write(io::Disk& disk, io::FileId journal) const;
};

}  // namespace weir::log
