#pragma once
#include <functional>
#include <string>

#include "base/util/result.h"
#include "tools/client/client.h"
#include "tools/command/command.h"

/// Shared by the commands that talk to a cluster: connection options, errors and exit codes, confirmation, formatting.
namespace weir::cli {

using command::Command;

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
/// "NOT_ENOUGH_REPLICAS (19): phrase: detail; next step", as shown to the user.
std::string explain(const Error& error);
/// 0 ok, 1 failed, 2 usage, 3 not reachable, 4 refused as unsafe.
int exit_code_of(const Error& error);
/// An error whose message is `text` and nothing else.
Error failed(std::string text, ErrorCode code = ErrorCode::unknown_server_error);
Error usage(std::string text);

/// Asks for confirmation on a terminal; elsewhere `yes` (--yes) must be set. Error: cancelled, exit code 4.
Status confirm(const std::string& what, bool yes);

/// Whether stderr shows progress to a person.
bool shows_progress();
/// Replaces the progress line; "" removes it.
void show_progress(const std::string& line);

/// "2026-01-31 12:00:00.000", UTC.
std::string format_time(int64_t wall_ms);
int64_t wall_now_ms();
/// "90", "90s", "5m", "2h", "7d" or "250ms", in milliseconds. Errors: invalid_argument.
Result<int64_t> parse_duration_ms(const std::string& text);
/// Milliseconds since 1970, or "2026-01-31", "2026-01-31T12:00:00Z", "2026-01-31 12:00:00.000" (UTC). Errors:
/// invalid_argument.
Result<int64_t> parse_time_ms(const std::string& text);
/// "12,345,678".
std::string grouped(int64_t n);
/// "1.5 MiB".
std::string size_text(int64_t bytes);

}  // namespace weir::cli
