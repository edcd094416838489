#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/producer.h"
#include "tools/cli/session.h"

/// `--follow`: writes the lines of growing files, or of a pipe, to a topic.
namespace weir::follow {

constexpr size_t kFollowedFilesMax = 200;

struct FollowOptions {
  cli::ClusterOptions cluster;
  std::string topic;
  /// Either paths, or only "-" for standard input.
  std::vector<std::string> files;
  std::string state{};
  client::ProducerOptions producer{};
  std::vector<std::pair<std::string, std::string>> headers{};
  std::optional<std::string> key{};
  int partition = -1;
  bool creates_topic = true;
  /// Is called when all that the input had is written, and again after more lines, until it returns true.
  std::function<Result<bool>()> on_caught_up{};
};

/// Declares --follow and --state.
void add_follow_options(command::Command& command, FollowOptions& options, std::string help);
/// The errors that run_follow() would have for files that it has not seen before. Writes nothing.
Status check_files(const FollowOptions& options);
/// Runs until SIGINT or SIGTERM, or the end of the pipe. It waits for the cluster without a limit.
Status run_follow(const FollowOptions& options);

}  // namespace weir::follow
