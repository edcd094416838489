#pragma once
#include <string>
#include <string_view>

namespace weir::processor::host {

/// What to tell the user of a job that is a monitor and drops late records. Otherwise empty.
std::string outdated_monitor_note(std::string_view script);

}  // namespace weir::processor::host
