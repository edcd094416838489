#pragma once
#include <map>
#include <string>

#include "base/io/disk.h"
#include "log/state/log_state.h"

namespace weir::log {

/// Kafka's three *-offset-checkpoint files by their names: a version line (0), a count line, then "topic partition
/// offset" lines.
using CheckpointTexts = std::map<std::string, std::string>;
CheckpointTexts checkpoint_texts(const LogState& state);
/// They are only for people and Kafka's tools; the state is authoritative. So there is no sync, and errors are ignored.
void write_checkpoint_texts(io::FileSystem& fs, const std::string& dir, const CheckpointTexts& texts);

}  // namespace weir::log
