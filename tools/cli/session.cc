#include "tools/cli/session.h"

#include <unistd.h>

#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <iterator>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/printable.h"
#include "base/text/time_text.h"
#include "tools/cli/next_command.h"
#include "tools/client/route_call.h"
#include "tools/cluster/local_cluster.h"

namespace weir::cli {
namespace {

/// What to try next after an error.
std::string_view next_step(ErrorCode code) {
  switch (code) {
    case ErrorCode::connection_failed:
      return "is it up, and is this its address? `-b HOST:PORT` gives another, `weir cluster ps` lists the "
             "nodes of a local cluster";
    case ErrorCode::request_timed_out:
      return "the node is frozen or busy, or the controllers lack a majority; `weir cluster ps` lists "
             "the nodes of a local cluster";
    case ErrorCode::unknown_topic_or_partition:
      return "`weir topic ls` lists the topics, `weir topic create NAME` creates one";
    case ErrorCode::topic_already_exists:
      return "`weir topic describe NAME` shows it";
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
      return "start more nodes (`weir cluster ps`) or lower min.insync.replicas (`weir topic alter`)";
    case ErrorCode::leader_not_available:
      return "`weir topic describe NAME` shows the replicas; start a node that holds one";
    case ErrorCode::invalid_replication_factor:
      return "`weir info` lists the nodes that are up";
    case ErrorCode::invalid_partitions:
      return "a topic's partitions can only grow; `weir topic describe NAME` shows them";
    case ErrorCode::invalid_config:
      return "`weir config describe TYPE NAME --all` lists the settings";
    case ErrorCode::group_id_not_found:
      return "`weir group ls` lists the groups";
    case ErrorCode::non_empty_group:
      return "stop the group's consumers first";
    case ErrorCode::unknown_member_id:
      return "the group has members; stop its consumers first";
    case ErrorCode::coordinator_not_available:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::not_coordinator:
      return "try again in a moment";
    case ErrorCode::offset_out_of_range:
      return "-o start reads from the first record that is left";
    case ErrorCode::message_too_large:
    case ErrorCode::record_list_too_large:
      return "raise max.message.bytes of the topic (`weir topic alter`) or send smaller records";
    case ErrorCode::not_controller:
      return "the controller is moving; try again in a moment";
    case ErrorCode::sasl_authentication_failed:
    case ErrorCode::topic_authorization_failed:
    case ErrorCode::cluster_authorization_failed:
    case ErrorCode::group_authorization_failed:
      return "this command line speaks plain text without authentication only";
    default:
      return "";
  }
}

/// True if the detail is a complete message that includes the next step.
bool is_sentence(const Error& error) {
  const std::string_view where = error.where;
  return where == "cli" || where == client::kNodeSays || where == "drill" || where == cluster::kWhere ||
         (where == client::kSaysAll && error.code == ErrorCode::connection_failed);
}

}  // namespace

void add_cluster_options(Command& command, ClusterOptions& options) {
  command.add_option("-b,--bootstrap,--bootstrap-server", &options.bootstrap,
                     "HOST:PORT,… of any nodes (default: $WEIR_BROKERS, else localhost:9092 if a broker is there, else "
                     "the running local cluster)");
  command.add_option("--dir", &options.dir, "Directory of a local cluster (`weir cluster`), instead of --bootstrap");
  command.add_option("--timeout", &options.timeout_s, "Seconds to keep trying")->show_default()->range(1, 86'400);
  command.add_flag("--json", &options.json, "Print JSON");
}

Error failed(std::string text, ErrorCode code) { return Error(code, "cli", std::move(text)); }
Error usage(std::string text) { return Error(ErrorCode::invalid_argument, "cli", std::move(text)); }

std::string explain(const Error& error) {
  std::string out;
  auto number = static_cast<int16_t>(error.code);
  if (is_sentence(error)) return error.detail;
  if (number > 0 && std::string_view(error.where) == client::kSaysAll)
    out = fmt::format("{} ({}): {}", error_wire_name(error.code), number, error.detail);
  else if (number > 0)
    out = fmt::format("{} ({}): {}{}{}", error_wire_name(error.code), number, error_phrase(error.code),
                      error.detail.empty() ? "" : ": ", error.detail);
  else if (error.code == ErrorCode::connection_failed && !error.detail.empty())
    out = error.detail;
  else if (error.code == ErrorCode::invalid_argument && !error.detail.empty())
    out = error.detail;
  else
    out = error.message();
  std::string_view step = next_step(error.code);
  if (!step.empty() && out.ends_with('.')) out.pop_back();
  return step.empty() ? out : fmt::format("{}; {}", out, step);
}

int exit_code_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::connection_failed:
      return 3;
    case ErrorCode::invalid_argument:
      return 2;
    case ErrorCode::cancelled:
      return 4;
    default:
      return 1;
  }
}

int report_status(const Status& status) {
  show_progress("");
  std::fflush(stdout);
  if (status) return 0;
  fmt::print(stderr, "weir: {}\n", printable(runnable(explain(status.error())), "\n\t"));
  return exit_code_of(status.error());
}

void set_action(Command& command, std::function<Status()> run) {
  command.on_run([run = std::move(run)] { return report_status(run()); });
}

Status confirm(const std::string& what, bool yes) {
  if (yes) return {};
  if (!::isatty(STDIN_FILENO) || !::isatty(STDERR_FILENO))
    return failed(fmt::format("this would {}; --yes allows it", what), ErrorCode::cancelled);
  fmt::print(stderr, "This will {}. Continue? [y/N] ", printable(what));
  std::fflush(stderr);
  char answer[16] = {};
  if (std::fgets(answer, sizeof answer, stdin) && (answer[0] == 'y' || answer[0] == 'Y')) return {};
  return failed("nothing was changed", ErrorCode::cancelled);
}

bool shows_progress() {
  static const bool terminal = ::isatty(STDERR_FILENO);
  return terminal;
}

void show_progress(const std::string& line) {
  static bool shown = false;
  if (!shows_progress() || (line.empty() && !shown)) return;
  fmt::print(stderr, "\r\x1b[K{}", printable(line));
  std::fflush(stderr);
  shown = !line.empty();
}

int64_t wall_now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::string format_time(int64_t wall_ms) {
  int64_t seconds = wall_ms / 1000, ms = wall_ms % 1000;
  if (ms < 0) ms += 1000, --seconds;
  auto t = static_cast<time_t>(seconds);
  tm parts{};
  if (!::gmtime_r(&t, &parts)) return std::to_string(wall_ms);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:03}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec, ms);
}

Result<int64_t> parse_duration_ms(const std::string& text) {
  if (const auto ms = parse_duration(text, DurationStyle::command)) return *ms;
  return usage(fmt::format("`{}` is not a duration; expected 250ms, 90s, 5m, 2h or 7d", text));
}

Result<int64_t> parse_time_ms(const std::string& text) {
  int64_t ms = 0;
  auto [rest, code] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (code == std::errc() && rest == text.data() + text.size()) return ms;
  if (const auto time = parse_time(text)) return *time;
  return usage(fmt::format("`{}` is not a time; expected milliseconds since 1970 or 2026-01-31T12:00:00Z", text));
}

std::string grouped(int64_t n) {
  std::string digits = std::to_string(n < 0 ? -n : n), out;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) out += ',';
    out += digits[i];
  }
  return n < 0 ? "-" + out : out;
}

std::string size_text(int64_t bytes) {
  double v = static_cast<double>(bytes);
  const char* units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
  size_t u = 0;
  while (v >= 1024 && u + 1 < std::size(units)) v /= 1024, ++u;
  return u == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", v, units[u]);
}

}  // namespace weir::cli
