#pragma once
#include <memory>
#include <thread>
#include <vector>

#include "base/io/runtime.h"

namespace weir::io {

using Runtimes = std::vector<std::unique_ptr<Runtime>>;

/// Runs each runtime on a network thread. When such a thread is destroyed, it does what was posted to it, and ends.
[[nodiscard]] std::vector<std::jthread> run_on_threads(const Runtimes& runtimes);

}  // namespace weir::io
