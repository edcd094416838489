// The subcommands of `weir cluster` that only read its directory: ps and logs.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "tools/cli/cluster/cluster.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"
#include "tools/cluster/local_security.h"
#include "tools/cluster/log_reader.h"
#include "tools/cluster/node_settings.h"
#include "tools/cluster/server_processes.h"

namespace weir::cli {
namespace {

struct LocalNodeRow {
  int node;
  pid_t pid;
  cluster::NodeState state;
  std::string log_file;
  config::Values properties;
};

/// A node's log with its next line.
struct OpenLog {
  int node;
  cluster::LogReader reader;
  std::optional<std::string> line{};
};

/// Lines begin with their time. One that does not continues the line before it, so it goes first.
std::string_view time_of_line(std::string_view line) {
  constexpr size_t kLength = std::string_view("2026-01-31T12:00:00.000Z").size();
  return line.size() >= kLength && line[10] == 'T' && line[kLength - 1] == 'Z' ? line.substr(0, kLength) : "";
}

/// Prints what the logs have, in the order of time.
void print_new_lines(std::vector<OpenLog>& logs, bool with_node) {
  for (OpenLog& log : logs) log.line = log.reader.next_line();
  for (;;) {
    const auto next = std::ranges::min_element(
        logs, {}, [](const OpenLog& log) { return std::pair(!log.line, log.line ? time_of_line(*log.line) : ""); });
    if (!next->line) return;
    fmt::print("{}{}\n", with_node ? fmt::format("node {} | ", next->node) : "", printable(*next->line, "\t"));
    next->line = next->reader.next_line();
  }
}

}  // namespace

Status list_local_nodes(const ClusterArgs& args) {
  const cluster::LocalCluster local = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, chosen_nodes(args, local));
  std::vector<LocalNodeRow> rows;
  rows.reserve(ids.size());
  for (const int id : ids)
    rows.push_back({id, local.pid(id), local.state(id), local.log_file(id), local.properties(id)});
  for (auto& [id, pid, properties] : cluster::other_servers(local))
    rows.push_back({id, pid, cluster::NodeState::running, cluster::log_file_of(pid), std::move(properties)});

  const auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
  const auto or_null = [](const std::string& text) { return text.empty() ? std::nullopt : std::optional(text); };
  Table table({"NODE", "PID", "STATE", "KAFKA", "HTTP", "ROLE", "RACK", "DATA DIRECTORY", "LOG FILE"});
  JsonWriter json;
  json.begin_array();
  for (auto& [id, pid, state, log_file, v] : rows) {
    const std::string kafka = cluster::client_address(v["listeners"]), word(cluster::name_of(state));
    const std::string http = cluster::dashboard_url(v["weir.http.listeners"]);
    table.add({std::to_string(id), pid ? std::to_string(pid) : "-", word, kafka, or_dash(http), v["process.roles"],
               or_dash(v["broker.rack"]), v["log.dirs"], or_dash(log_file)});
    json.begin_object().field("node", id).field("pid", pid ? std::optional(pid) : std::nullopt).field("state", word);
    json.field("kafka", kafka).field("http", http).field("role", v["process.roles"]).field("log_dir", v["log.dirs"]);
    json.field("rack", or_null(v["broker.rack"])).field("data_dir", v["log.dirs"]).field("log_file", or_null(log_file));
    json.end_object();
  }
  fmt::print("{}", args.json ? json.end_array().text() + "\n" : table.text());
  return {};
}

Status print_node_logs(const ClusterArgs& args) {
  const cluster::LocalCluster local = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, chosen_nodes(args, local));
  std::vector<OpenLog> logs;
  for (const int id : ids) {
    if (const std::filesystem::path file = local.log_file(id); !file.empty())
      logs.push_back({id, cluster::LogReader(file, args.lines)});
    else
      fmt::print(stderr, "weir: node {} was started by hand, and logs to its terminal or pipe\n", id);
  }
  if (logs.empty())
    return failed(
        fmt::format("there is no log file; after {} there is one", args.command(fmt::format("restart {}", ids[0]))));
  for (;;) {
    print_new_lines(logs, !args.node);
    if (!args.follow || std::fflush(stdout) != 0) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

std::string local_security_text(const ClusterArgs& args) {
  const auto path = [&](const char* name) { return shell_word((std::filesystem::path(args.dir) / name).string()); };
  return fmt::format(
      "Clients need TLS and a login. The commands of `weir` log in as the super user admin by themselves.\n"
      "  Password   in {}, also for the dashboard\n"
      "  Authority  {}, for browsers and `curl --cacert`\n"
      "  Java       --command-config {}\n"
      "  kcat       kcat -F {} -L\n"
      "  Users      weir user add NAME{}\n",
      path(cluster::kPasswordFile), path(cluster::kCaFile), path(cluster::kClientFile), path(cluster::kKcatFile),
      address_option(args));
}

}  // namespace weir::cli
