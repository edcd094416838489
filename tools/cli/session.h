#pragma once
#include <functional>
#include <string>

#include "base/util/result.h"
#include "tools/admin/client/client.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/command/command.h"

/// Shared by the commands that talk to a cluster: connection options, exit codes, confirmation, progress.
namespace weir::cli {

using command::Command;
using namespace manage;

struct ClusterOptions {
  std::string bootstrap, dir;
  bool json = false;
  int timeout_s = 30;
  std::string command_config{};
  /// The command starts and stops the nodes in `dir`, so it is their admin, whatever WEIR_COMMAND_CONFIG is for.
  bool runs_nodes = false;
  /// Then `timeout_s` replaces the shorter limits of single requests.
  bool timeout_given = false;
  const char* client_id = "weir-cli";  // unless the command's settings have one
};

/// -b/--bootstrap, --dir, --command-config, --json and --timeout.
void add_cluster_options(Command& command, ClusterOptions& options);
command::Option* add_command_config_option(Command& command, std::string& path);

/// From --command-config, else WEIR_COMMAND_CONFIG, else the client.properties of a secure cluster in --dir. A file is
/// read only once, so it may be a pipe.
Result<client::CommandConfig> command_config_of(const ClusterOptions& options);
/// Connects to the cluster that docs/reference/cli.md says. Opens one connection right away, so that a wrong address or
/// password is reported at once.
Result<client::Client> connect(const ClusterOptions& options);

/// Prints an error to stderr. Returns the exit code.
int report_status(const Status& status);
/// Makes `run` the command's action, and reports its result.
void set_action(Command& command, std::function<Status()> run);
/// 0 ok, 1 failed, 2 usage, 3 not reachable, 4 refused as unsafe.
int exit_code_of(const Error& error);

/// Asks for confirmation on a terminal; elsewhere `yes` (--yes) must be set. Error: cancelled, exit code 4.
Status confirm(const std::string& what, bool yes);

/// Whether stderr shows progress to a person.
bool shows_progress();
/// Replaces the progress line; "" removes it.
void show_progress(const std::string& line);

}  // namespace weir::cli
