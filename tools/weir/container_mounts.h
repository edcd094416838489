#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::main {

struct Mount {
  std::string path;    // where it appears in the container
  std::string origin;  // its folder within its file system, which shows how the engine has made it
  std::string type;
  bool awaits_data = false;  // it has no other known purpose, is writable, and is empty or a log directory
};

/// Reads the text of /proc/self/mountinfo, and leaves `awaits_data` false.
std::vector<Mount> parse_mounts(std::string_view mountinfo);

/// Returns a warning with its remedy if the mounts suggest that the records are meant to outlive the container, and
/// they will not. Otherwise the text is empty, also for a throw-away container without mounts.
std::string lost_records_warning(const std::vector<Mount>& mounts, const std::string& log_dir);

/// Errors: invalid_config if a lasting mount at a broker's usual path misses the log directory, which will be lost.
Status check_mounts(const std::vector<Mount>& mounts, const std::string& log_dir);
/// The same for the mounts of this process. It is for a directory that is not formatted yet, so it stops no node that
/// has records.
Status check_mount_of_new_log(const std::string& log_dir);

/// Logs the warning for the mounts of this process.
void warn_if_lost_with_container(const std::string& log_dir);

}  // namespace weir::main
