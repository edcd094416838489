#pragma once
#include <string>

#include "base/util/result.h"

namespace weir::main {

/// What has started this process. The remedy for a refused log directory depends on it.
enum class Starter : uint8_t { shell, systemd, container };

/// The effective user of this process, such as "user weir (998)".
std::string own_user_text();

/// If the system has refused access, and this user cannot use the log directory or something in it, returns an error
/// that names the user, the owner and the remedy. Otherwise returns `error`.
Error explain_refused_log_dir(const Error& error, const std::string& log_dir, Starter starter);

/// Prints a note if root has formatted the directory, because a node usually runs as another user.
void note_if_formatted_by_root(const std::string& log_dir);

/// Logs a warning if root runs a node on another user's directory. That user could not start the node afterwards.
void warn_if_root_uses_foreign_dir(const std::string& log_dir);

}  // namespace weir::main
