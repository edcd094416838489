#pragma once
#include <string>

#include "base/config/config.h"
#include "base/text/private_files.h"

namespace weir::main {

/// Makes the log directory if it is missing, and closes it to other users of the machine. If it belongs to somebody
/// else, as a mount point may, its contents are closed instead.
void close_log_dir(const std::string& log_dir);
/// Other users of the machine cannot read the files that this process creates from now on.
void close_new_files();
/// Covers the settings file, key stores, the JAAS file, and files that are the value of a secret setting.
void warn_if_others_read_secrets(const config::BrokerConfig& config);
/// Adds the files that the node has not read itself at its start: its log, those that it reads when it needs them, and
/// those in which its environment keeps logins.
void add_private_files(const config::BrokerConfig& config, PrivateFiles& files);

}  // namespace weir::main
