#include "tools/cli/monitor/monitor_follow.h"

#include <cstdio>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/shell_word.h"

namespace weir::cli {
namespace {

Result<bool> topic_has_records(client::Client& client, const std::string& topic) {
  const auto partitions = client.partitions_of(topic);
  if (partitions.code() == ErrorCode::unknown_topic_or_partition) return false;
  if (!partitions) return partitions.error();
  TRY_ASSIGN(const auto starts, client.list_offsets(*partitions, -2));
  TRY_ASSIGN(const auto ends, client.list_offsets(*partitions, -1));
  return starts != ends;
}

std::string followed_text(const std::vector<std::string>& files) {
  if (files.size() > 1) return count_text(std::ssize(files), "file");
  return files[0] == "-" ? "standard input" : files[0];
}

}  // namespace

Status follow_for_monitor(follow::FollowOptions options, bool dry_run, const std::function<Status()>& add_monitor) {
  TRY_ASSIGN(client::Client client, connect(options.cluster));
  const std::string input = followed_text(options.files);
  if (dry_run) {
    TRY(follow::check_files(options));
    TRY_ASSIGN(const bool has_records, topic_has_records(client, options.topic));
    if (has_records) return add_monitor();
    return usage(fmt::format(
        "{} has no records to sample, and --dry-run does not write those of {}. Run the command without --dry-run; "
        "you can repeat it with other options, and no line of a file is written twice",
        options.topic, input));
  }
  bool has_begun = false, is_added = false;
  options.on_caught_up = [&]() -> Result<bool> {
    has_begun = true;
    TRY_ASSIGN(const bool has_records, topic_has_records(client, options.topic));
    if (!has_records) {
      fmt::print(stderr, "Waiting for the first lines of {}; the monitor is made from them.\n", printable(input));
      return false;
    }
    TRY(add_monitor());
    is_added = true;
    std::fflush(stdout);
    fmt::print(stderr, "\nFollowing {} until Ctrl-C. The same command goes on from there.\n", printable(input));
    return true;
  };
  Status status = follow::run_follow(options);
  if (status.code() == ErrorCode::already_exists && !has_begun)
    return failed(status.error().detail + ", or leave out --follow to change only the monitor", status.code());
  if (status && !is_added) return failed("the input has ended or was stopped before the monitor was made");
  return status;
}

}  // namespace weir::cli
