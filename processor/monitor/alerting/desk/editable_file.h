#pragma once
#include <string>

#include "base/util/result.h"

/// Rule files and the configuration of notifications as people read and edit them.
namespace weir::processor::alert {

/// The version of a file that does not exist.
inline constexpr const char* kNoVersion = "none";
/// Changes with the text.
std::string version_of(const std::string& shown_text);
/// Whether a change that began with `version` may replace `now` with `wanted`. It always may without a version, and
/// when it is repeated. Errors: already_exists.
Status check_version(const std::string& version, const std::string& now, const std::string& wanted);

/// The configuration with `***` for the passwords and tokens in its URLs. URLs that would look the same get a number.
std::string hide_url_secrets(const std::string& config);
/// Puts back what hide_url_secrets() has hidden in `stored`. Errors: invalid_argument with line and column, for a URL
/// with `***` that was changed: its secret must not go elsewhere.
Result<std::string> restore_url_secrets(const std::string& edited, const std::string& stored);

}  // namespace weir::processor::alert
