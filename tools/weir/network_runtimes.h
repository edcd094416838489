#pragma once
#include "base/config/config.h"
#include "base/io/runtime_threads.h"

namespace weir::main {

/// How many network threads a node has. `setting` is num.network.threads, or negative if that is not set.
int network_thread_count(int setting, int processors);

/// A runtime for each network thread, with the backend of `loop`. If the system refuses one, this warns and returns
/// fewer.
io::Runtimes open_network_runtimes(const config::BrokerConfig& config, const io::Runtime& loop);

}  // namespace weir::main
