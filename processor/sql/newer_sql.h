#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "base/util/version_levels.h"

/// SQL that was added after the newest dialect. It changes no earlier result, so it needs only a level of the cluster.
namespace weir::processor {

/// A function for logs that needs more than `level`, if the script calls one and does not declare it; otherwise empty.
std::string log_function_in(std::string_view script, WeirVersion level = 0);
/// Whether every node of a cluster at this level can run the script as a job. Errors: unsupported_version.
Status check_level_of_script(std::string_view script, WeirVersion level);

}  // namespace weir::processor
