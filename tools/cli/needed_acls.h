#pragma once
#include <string>

#include "tools/command/command.h"

/// Kafka's APIs deny a request with a bare code, so the commands themselves say which ACLs they need.
namespace weir::cli {

/// Adds that to the help of each command, and has needed_acls() know it once the command runs.
void declare_needed_acls(command::Command& program);

/// "weir consume needs Read on the topic."; empty if the running command has no row.
const std::string& needed_acls();

}  // namespace weir::cli
