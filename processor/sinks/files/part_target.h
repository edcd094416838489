#pragma once
#include <functional>

#include "processor/sinks/files/part_note.h"
#include "processor/sinks/target.h"

namespace weir::processor {

/// The target of a table that writes_part_files(). The value of each of its rows is a pack (formats/part_row.h).
/// Errors: those of make_target().
MadeTarget make_part_target(const Table& table, const FileAccess& access, const TargetJob& job);
MadeTarget make_part_target_on(std::unique_ptr<objects::DraftStore> store, const Table& table, const TargetJob& job,
                               std::function<WallMillis()> clock);

}  // namespace weir::processor
