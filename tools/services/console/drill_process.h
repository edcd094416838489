#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::console {

/// Runs `weir` with these arguments and waits for it. Neither it nor a process that it leaves running has anything of
/// this node: no descriptor, session, blocked or ignored signal. Returns what it printed. Errors: its message, as
/// invalid_argument after exit code 2 and as policy_violation otherwise; io_error if it cannot be started.
Result<std::string> run_apart(const std::vector<std::string>& arguments);

}  // namespace weir::console
