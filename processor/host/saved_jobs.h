#pragma once
#include <memory>
#include <string>

#include "base/service/saved_state.h"

namespace weir::processor::host {

/// Jobs and savepoints, for a backup or a restore. Parts of checkpoints beyond `memory_bytes` go to a temporary file.
std::unique_ptr<service::SavedState> make_saved_jobs(size_t memory_bytes = 64 << 20);

/// Fills in what a job's script and its checkpoint, which may be empty, say about its topics.
void add_topic_uses(service::JobFacts& job, const std::string& sql, const std::string& checkpoint);

}  // namespace weir::processor::host
