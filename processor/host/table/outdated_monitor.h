#pragma once
#include <string>
#include <string_view>

namespace weir::processor::host {

/// The first line of a draft's script and of its rules has these words behind the sign of a comment.
inline constexpr const char* kMonitorMark = "Written by `weir monitor add`";
inline bool is_monitor_file(std::string_view text) { return text.substr(0, text.find('\n')).contains(kMonitorMark); }

/// What to tell the user of a job that is a monitor and drops late records. Otherwise empty.
std::string outdated_monitor_note(std::string_view script);

}  // namespace weir::processor::host
