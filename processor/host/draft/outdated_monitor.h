#pragma once
#include <string>
#include <string_view>

#include "base/util/version_levels.h"

namespace weir::processor::host {

/// What to tell the user of a job that is a monitor and drops late records, if the cluster can run a better one.
/// Otherwise empty.
std::string outdated_monitor_note(std::string_view script, WeirVersion level);

}  // namespace weir::processor::host
