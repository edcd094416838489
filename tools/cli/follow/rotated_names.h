#pragma once
#include <string>
#include <string_view>

/// The names that logrotate and the logging libraries give to the earlier files of a log.
namespace weir::follow {

/// For the log "app.log": "app.log.1", "app.log-20240506" and "app-2024-05-06.log", each also with ".gz".
bool is_rotated_name(std::string_view log, std::string_view name);
/// Orders such names, the oldest file first: a higher number is older, and a higher date is newer.
bool is_rotated_earlier(const std::string& a, const std::string& b);

}  // namespace weir::follow
