#pragma once
#include <functional>
#include <string>

#include "base/util/result.h"
#include "tools/client/client.h"
#include "tools/command/command.h"
#include "tools/manage/errors.h"
#include "tools/manage/quantities.h"

/// Shared by the commands that talk to a cluster: connection options, exit codes, confirmation, progress.
namespace weir::cli {

using command::Command;
using namespace manage;

struct ClusterOptions {
  std::string bootstrap, dir;
  bool json = false;
  int timeout_s = 30;
};

/// -b/--bootstrap, --dir, --json and --timeout.
void add_cluster_options(Command& command, ClusterOptions& options);
/// Connects to --bootstrap, else the nodes of --dir, else WEIR_BROKERS, else localhost:9092, else the running local
/// cluster. Opens one connection right away, so that a wrong address is reported at once.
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
