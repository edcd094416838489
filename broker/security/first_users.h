#pragma once
#include <functional>
#include <string>
#include <vector>

#include "broker/context/services.h"
#include "broker/security/auth/first_user.h"

/// The users of `weir format --add-scram`. They wait in the log directory until the node's first start.
namespace weir::broker {

Status write_first_users(io::Disk& disk, const std::string& dir, const std::vector<FirstUser>& users);
/// Empty without a file. Errors: malformed, and those of the disk.
Result<std::vector<FirstUser>> read_first_users(io::Disk& disk, const std::string& dir);

/// Adds them to a cluster that has no users, whichever node is its controller. Another cluster is left as it is, so
/// that a replaced node does not bring back a user who was deleted. Then removes the file and calls `done`.
void add_first_users(Services& node, const std::string& dir, std::vector<FirstUser> users, std::function<void()> done);

}  // namespace weir::broker
