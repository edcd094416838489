#include "tools/cli/follow/follow.h"

#include <algorithm>
#include <csignal>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "tools/cli/follow/line_source.h"

namespace weir::follow {
namespace {

std::atomic<bool> g_stop_following = false;

void stop_at_signals() {
  struct sigaction action {};
  action.sa_handler = [](int) { g_stop_following = true; };
  action.sa_flags = SA_RESTART;
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &action, nullptr);
}

Result<std::unique_ptr<LineSource>> open_source(const FollowOptions& options) {
  if (std::ranges::count(options.files, "-") == 0) return open_file_source(options);
  if (options.files.size() > 1) return manage::usage("--follow takes either files or -; use one command for each");
  if (!options.state.empty())
    return manage::usage("a pipe has no position to keep; leave out --state, or follow a file");
  return open_pipe_source();
}

Status send_until_stopped(const FollowOptions& options, LineSource& source, LineSender& sender) {
  using Progress = LineSource::Progress;
  TRY(sender.open());
  TRY(source.start(sender));
  bool is_awaited = options.on_caught_up != nullptr;
  int64_t written_at_call = -1;
  for (Progress progress = Progress::behind; progress != Progress::ended && !g_stop_following;) {
    TRY_ASSIGN(progress, source.step(sender));
    cli::show_progress(
        fmt::format("{} written to {}; Ctrl-C ends", count_text(sender.written(), "line"), options.topic));
    if (!is_awaited || progress == Progress::behind || g_stop_following) continue;
    if (std::exchange(written_at_call, sender.written()) == sender.written()) continue;
    cli::show_progress("");
    TRY(source.save());
    TRY_ASSIGN(const bool is_done, options.on_caught_up());
    is_awaited = !is_done;
  }
  return {};
}

}  // namespace

Error not_text(const std::string& name) {
  return manage::usage(
      fmt::format("{} is binary, and --follow reads text, plain or in gzip; pipe it through a program that prints its "
                  "lines, such as zstdcat, journalctl or iconv for UTF-16, to `--follow -`",
                  name));
}

void add_follow_options(command::Command& command, FollowOptions& options, std::string help) {
  command.add_option("--follow", &options.files, std::move(help))
      ->value_name("FILE")
      ->check([](const std::string& file) { return file.empty() ? "the file's name must not be empty" : ""; });
  command
      .add_option("--state", &options.state,
                  "Where --follow keeps its position (default: in ~/.local/state/weir/follow)")
      ->value_name("FILE")
      ->not_empty()
      ->needs("--follow");
}

Status run_follow(const FollowOptions& options) {
  if (options.producer.acks == 0)
    return manage::usage("--follow must know which lines have arrived; use --acks all or 1");
  TRY_ASSIGN(const std::unique_ptr<LineSource> source, open_source(options));
  stop_at_signals();
  LineSender sender(options, g_stop_following, [&] { source->while_waiting(); });
  Status status = source->finish(sender, send_until_stopped(options, *source, sender));
  cli::show_progress("");
  // The command that waits for the lines prints its own document.
  if (options.cluster.json && !options.on_caught_up)
    fmt::print("{{\"records\":{},\"skipped\":{}}}\n", sender.written(), sender.skipped());
  else if (status || sender.written() + sender.skipped() > 0)
    fmt::print(stderr, "{} written to {}{}.\n", count_text(sender.written(), "line"), printable(options.topic),
               sender.skipped() > 0 ? fmt::format(", and {} skipped", grouped(sender.skipped())) : "");
  return status;
}

}  // namespace weir::follow
