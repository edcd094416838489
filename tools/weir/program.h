#pragma once
#include <string>
#include <vector>

#include "tools/cli/commands.h"

namespace weir::cli {

/// The declarations of all commands.
Command all_commands(const Lab& lab);
/// The `main` of `weir` and `weir-lab`.
int run_weir(int argc, char** argv, const Lab& lab);

// The commands that run a node or open its files.
void add_server(Command& app, const Lab& lab);
void add_format(Command& app);
void add_dev(Command& app);
void add_quorum(Command& app);
void add_dump(Command& app);

/// A cluster::StoreAdmin.
Status store_local_admin(const std::vector<std::string>& log_dirs, const std::string& password);

}  // namespace weir::cli
