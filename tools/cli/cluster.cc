#include "tools/cli/cluster.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/node_settings.h"

/// `weir cluster`: runs nodes as processes on this machine. tools/cluster/README.md describes the files in DIR.
namespace weir::cli {
namespace {

namespace fs = std::filesystem;
using cluster::KnownClusters;
using cluster::LocalCluster;
using cluster::NodeState;
using cluster::Ports;
using cluster::Settings;

/// Names the clusters that a user who left out --dir may have meant.
std::string running_elsewhere(const ClusterArgs& args) {
  std::string out;
  if (!args.dir_option().empty()) return out;
  for (const std::string& dir : KnownClusters::of_user().running())
    out += "\nAnother cluster is running: --dir " + shell_word(dir);
  return out;
}

Result<std::vector<int>> nodes_of(const ClusterArgs& args, const LocalCluster& cluster) {
  std::vector<int> ids = cluster.nodes();
  if (!ids.empty()) return ids;
  return usage(
      fmt::format("{} holds no cluster; {} starts one{}", args.dir, args.command("up"), running_elsewhere(args)));
}

/// Ten above the Kafka port, or further up in steps of ten until the ports of all nodes are free.
Result<int> controller_port_for(int kafka, int http, int nodes) {
  for (int port = kafka + 10; port <= kafka + 100 && port + nodes - 1 <= 65'535; port += 10) {
    bool good = port + nodes <= http || http + nodes <= port;
    for (int i = 0; good && i < nodes; ++i) good = cluster::is_free(port + i);
    if (good) return port;
  }
  return failed(
      fmt::format("between {} and {} there are no {} free ports in a row for the controllers' listeners; choose "
                  "one with --controller-port",
                  kafka + 10, kafka + 100, nodes));
}

/// The settings to write to a node's file: all for a new node, otherwise only those given on the command line.
Result<Settings> settings_of(const ClusterArgs& args, const Ports& ports, int id, int nodes, bool fresh) {
  Settings out;
  if (fresh) out = cluster::settings_of_new_node(args.dir, id, nodes);
  if (ports.controller) std::ranges::move(cluster::listeners_of(ports, id, nodes), std::back_inserter(out));
  if (fresh || args.http_port)
    out.emplace_back("weir.http.listeners", fmt::format("127.0.0.1:{}", ports.http + id - 1));
  for (const std::string& s : args.set) {
    size_t eq = s.find('=');
    if (eq == std::string::npos || eq == 0) return usage(fmt::format("--set {} is not key=value", s));
    out.emplace_back(s.substr(0, eq), s.substr(eq + 1));
  }
  return out;
}

int port_of(const std::string& address) { return std::atoi(address.substr(address.rfind(':') + 1).c_str()); }

/// A controller port of 0 means that the listeners in the nodes' files stay as they are.
Result<Ports> ports_of(const ClusterArgs& args, const LocalCluster& cluster, int nodes, bool fresh) {
  Ports p{kLocalKafkaPort, kLocalHttpPort, 0};
  if (!fresh) {
    if (int port = port_of(cluster.kafka_address(1))) p.kafka = port;
    if (int port = port_of(cluster.properties(1)["weir.http.listeners"])) p.http = port;
  }
  p.kafka = args.kafka_port.value_or(p.kafka);
  p.http = args.http_port.value_or(p.http);
  if (args.controller_port) {
    p.controller = *args.controller_port;
  } else if (fresh || args.kafka_port) {
    TRY_ASSIGN(p.controller, controller_port_for(p.kafka, p.http, nodes));
  }
  auto apart = [&](const char* one, int a, const char* other, int b) -> Status {
    if (a >= b + nodes || b >= a + nodes) return {};
    return usage(fmt::format("{} {} and {} {}: {} nodes need {} ports of each", one, a, other, b, nodes, nodes));
  };
  TRY(apart("--kafka-port", p.kafka, "--http-port", p.http));
  if (p.controller) {
    TRY(apart("--controller-port", p.controller, "--kafka-port", p.kafka));
    TRY(apart("--controller-port", p.controller, "--http-port", p.http));
  }
  return p;
}

/// Checked here because the node's own error would name the setting in its file, not the option of this command.
Status check_ports_are_free(int node, const std::string& properties) {
  auto values = config::parse_properties(properties);
  if (!values) return values.error();
  auto check = [&](const std::string& address, const char* what, const char* option) -> Status {
    const int port = port_of(address);
    if (port == 0 || cluster::is_free(port)) return {};
    return failed(
        fmt::format("port {} is in use, and it is to be the {} port of node {}; stop the program that listens "
                    "there, or choose other ports with {}",
                    port, what, node, option));
  };
  const std::string listeners = (*values)["listeners"];
  for (size_t from = 0; from < listeners.size();) {
    const size_t comma = std::min(listeners.find(',', from), listeners.size());
    const std::string listener = listeners.substr(from, comma - from);
    if (listener.starts_with("CONTROLLER"))
      TRY(check(listener, "controller", "--controller-port"));
    else
      TRY(check(listener, "Kafka", "--kafka-port"));
    from = comma + 1;
  }
  return check((*values)["weir.http.listeners"], "dashboard", "--http-port");
}

Status check_none_runs(const ClusterArgs& args, const LocalCluster& cluster, const std::vector<int>& ids) {
  std::vector<int> running, stopped;
  for (int id : ids) (cluster.pid(id) ? running : stopped).push_back(id);
  if (running.empty()) return {};
  if (stopped.empty())
    return failed(fmt::format("a cluster already runs in {}; {} stops it", args.dir, args.command("down")));
  return failed(fmt::format("{} of the {} nodes in {} already run{}; {} starts another one, {} stops all",
                            running.size(), ids.size(), args.dir, running.size() == 1 ? "s" : "",
                            args.command(fmt::format("start {}", stopped[0])), args.command("down")));
}

Result<std::vector<int>> nodes_to_start(const ClusterArgs& args, const LocalCluster& cluster) {
  std::vector<int> ids = cluster.nodes();
  if (ids.empty()) {
    const int nodes = args.nodes.value_or(kLocalNodes);
    if (nodes < 1 || nodes > 9) return usage("-n must be between 1 and 9");
    for (int id = 1; id <= nodes; ++id) ids.push_back(id);
  } else if (args.nodes && static_cast<int>(ids.size()) != *args.nodes) {
    return usage(fmt::format("{} holds a cluster of {} node{}; leave -n out, or choose another --dir", args.dir,
                             ids.size(), ids.size() == 1 ? "" : "s"));
  }
  return ids;
}

std::string text_of(const fs::path& path) {
  std::ifstream in(path);
  return std::string(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
}

/// The option that other commands need to reach this cluster; empty if they find it by themselves.
std::string address_option(const ClusterArgs& args) {
  const char* brokers = std::getenv("WEIR_BROKERS");
  const bool found = args.dir_option().empty() && (brokers == nullptr || brokers[0] == '\0') && cluster::is_free(9092);
  return found ? "" : " --dir " + shell_word(args.dir);
}

Status up(const ClusterArgs& args) {
  LocalCluster cluster = args.cluster();
  TRY(launch_nodes(args, cluster));
  if (args.no_wait) return {};
  const std::vector<int> ids = cluster.nodes();
  for (int id : ids) {
    if (Status ready = cluster.await_ready(id); !ready) {
      cluster.stop(ids);
      return ready;
    }
  }
  const std::string http = cluster.properties(1)["weir.http.listeners"];
  fmt::print("{} ready.\n  Kafka      {}\n  Dashboard  {}\n  Directory  {}\n",
             ids.size() == 1 ? "1 node is" : fmt::format("{} nodes are", ids.size()), cluster.bootstrap(ids),
             http.empty() ? "off" : "http://" + http, args.dir);
  fmt::print(
      "Next:\n"
      "  Write      echo hello | weir produce greetings{0}\n"
      "  Read       weir consume greetings -e{0}\n"
      "  Stop       weir cluster down{1}\n",
      address_option(args), args.dir_option());
  return {};
}

Status ps(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, nodes_of(args, cluster));
  std::string json;
  if (!args.json)
    fmt::print("{:<5} {:<8} {:<9} {:<22} {:<24} {:<18} {}\n", "NODE", "PID", "STATE", "KAFKA", "HTTP", "ROLE",
               "LOG DIR");
  for (int id : ids) {
    config::Values v = cluster.properties(id);
    const pid_t pid = cluster.pid(id);
    const auto word = cluster::name_of(cluster.state(id));
    std::string kafka = cluster.kafka_address(id), http = v["weir.http.listeners"];
    if (!http.empty()) http = "http://" + http;
    if (args.json) {
      json += fmt::format(
          "{}{{\"node\":{},\"pid\":{},\"state\":\"{}\",\"kafka\":\"{}\",\"http\":\"{}\",\"role\":\"{}\",\"log_dir\":\"{"
          "}\"}}",
          json.empty() ? "" : ",", id, pid ? std::to_string(pid) : "null", word, kafka, http, v["process.roles"],
          v["log.dirs"]);
    } else {
      fmt::print("{:<5} {:<8} {:<9} {:<22} {:<24} {:<18} {}\n", id, pid ? std::to_string(pid) : "-", word, kafka, http,
                 v["process.roles"], v["log.dirs"]);
    }
  }
  if (args.json) fmt::print("[{}]\n", json);
  return {};
}

Status check_node(const ClusterArgs& args, const LocalCluster& cluster) {
  TRY_ASSIGN(const std::vector<int> ids, nodes_of(args, cluster));
  if (std::ranges::find(ids, args.node) != ids.end()) return {};
  return usage(fmt::format("there is no node {} in {}, whose nodes are 1 to {}", args.node, args.dir, ids.size()));
}

Status kill(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(check_node(args, cluster));
  TRY(cluster.signal(args.node, SIGKILL));
  cluster.await_end(args.node, std::chrono::seconds(5));
  fmt::print("Node {} is killed; {} starts it again.\n", args.node, args.command(fmt::format("start {}", args.node)));
  return {};
}

Status pause(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(check_node(args, cluster));
  TRY(cluster.signal(args.node, SIGSTOP));
  fmt::print("Node {} is frozen; {} lets it continue.\n", args.node, args.command(fmt::format("resume {}", args.node)));
  return {};
}

Status resume(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(check_node(args, cluster));
  const bool was_paused = cluster.state(args.node) == NodeState::paused;
  TRY(cluster.signal(args.node, SIGCONT));
  fmt::print("Node {} {}.\n", args.node, was_paused ? "continues" : "was not frozen");
  return {};
}

Status stop(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(check_node(args, cluster));
  TRY(cluster.signal(args.node, SIGTERM));
  TRY(cluster.signal(args.node, SIGCONT));  // a frozen node gets the first signal only when it continues
  if (!cluster.await_end(args.node, std::chrono::seconds(15))) {
    return failed(fmt::format("node {} did not end within 15 s; {} ends it at once", args.node,
                              args.command(fmt::format("kill {}", args.node))));
  }
  fmt::print("Node {} is stopped; {} starts it again.\n", args.node, args.command(fmt::format("start {}", args.node)));
  return {};
}

Status start(const ClusterArgs& args) {
  LocalCluster cluster = args.cluster();
  TRY(check_node(args, cluster));
  TRY(cluster.start(args.node));
  KnownClusters::of_user().remember(args.dir);
  if (!args.no_wait) TRY(cluster.await_ready(args.node));
  fmt::print("Node {} {}.\n", args.node, args.no_wait ? "is starting" : "serves");
  return {};
}

Status down(const ClusterArgs& args) {
  LocalCluster cluster = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, nodes_of(args, cluster));
  const auto running = std::ranges::count_if(ids, [&](int id) { return cluster.pid(id) != 0; });
  cluster.stop(ids);
  KnownClusters::of_user().forget_stopped();
  if (running == 0)
    fmt::print("No node of {} runs.{}\n", args.dir, running_elsewhere(args));
  else
    fmt::print("{} stopped; {} starts the cluster again on its data.\n",
               running == 1 ? "1 node is" : fmt::format("{} nodes are", running), args.command("up"));
  return {};
}

}  // namespace

LocalCluster ClusterArgs::cluster() const {
  return LocalCluster(dir, {.notice = [](const std::string& text) { fmt::print(stderr, "weir: {}\n", text); }});
}

std::string ClusterArgs::dir_option() const {
  return KnownClusters::of_user().is_default(dir) ? "" : " --dir " + shell_word(dir);
}

std::string ClusterArgs::command(std::string_view what) const {
  return fmt::format("`weir cluster {}{}`", what, dir_option());
}

Status launch_nodes(const ClusterArgs& args, LocalCluster& cluster) {
  const bool fresh = cluster.nodes().empty();
  TRY_ASSIGN(const std::vector<int> ids, nodes_to_start(args, cluster));
  const int count = static_cast<int>(ids.size());
  TRY(check_none_runs(args, cluster, ids));
  TRY_ASSIGN(const Ports ports, ports_of(args, cluster, count, fresh));
  // Check everything before anything is written.
  std::vector<std::string> texts;
  for (int id : ids) {
    const fs::path path = cluster.file(id, ".properties");
    TRY_ASSIGN(const Settings settings, settings_of(args, ports, id, count, fresh));
    texts.push_back(settings.empty() ? text_of(path) : cluster::with_settings(text_of(path), settings));
    TRY(cluster::check_properties(path.string(), texts.back()));
    TRY(check_ports_are_free(id, texts.back()));
  }
  std::error_code code;
  fs::create_directories(args.dir, code);
  if (code) return failed(fmt::format("{} cannot be made: {}", args.dir, code.message()));
  for (size_t i = 0; i < ids.size(); ++i) std::ofstream(cluster.file(ids[i], ".properties")) << texts[i];
  for (int id : ids) TRY(cluster.start(id));
  KnownClusters::of_user().remember(args.dir);
  return {};
}

void add_cluster(Command& app) {
  auto* cmd = app.add_subcommand("cluster", "Run a cluster of local processes");
  auto args = std::make_shared<ClusterArgs>();
  auto add = [&](const char* name, const char* help, bool wants_node, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    if (wants_node) sub->add_option("NODE", &args->node, "Id of the node")->required();
    // An unset variable in `--dir "$DIR"` must not select the default cluster.
    sub->add_option(
           "--dir", &args->dir,
           "Directory of the cluster (default: $XDG_STATE_HOME/weir/cluster, else ~/.local/state/weir/cluster)")
        ->check([](const std::string& dir) { return dir.empty() ? "the directory must not be empty" : ""; });
    set_action(*sub, [args, run = std::move(run)]() -> Status {
      if (args->dir.empty()) args->dir = KnownClusters::of_user().default_dir();
      if (args->dir.empty()) return usage("there is no home for the default directory; set HOME or give --dir");
      return run();
    });
    return sub;
  };
  auto* u = add("up", "Start all nodes and wait until they serve; existing nodes keep the settings in their files",
                false, [args] { return up(*args); });
  u->add_option("-n,--nodes", &args->nodes, "Number of nodes, from 1 to 9")->show_default(std::to_string(kLocalNodes));
  u->add_option("--kafka-port", &args->kafka_port, "Kafka port of node 1; the others count up")
      ->show_default(std::to_string(kLocalKafkaPort))
      ->range(1, 65'535);
  u->add_option("--http-port", &args->http_port, "Dashboard port of node 1; the others count up")
      ->show_default(std::to_string(kLocalHttpPort))
      ->range(1, 65'535);
  u->add_option("--controller-port", &args->controller_port, "Controller port of node 1; the others count up")
      ->show_default("10 above --kafka-port, or the next free port in steps of 10")
      ->range(1, 65'535);
  u->add_option("--set", &args->set, "KEY=VALUE for every node's server.properties, kept for later starts; repeatable");
  u->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  add("ps", "List the nodes", false, [args] { return ps(*args); })->add_flag("--json", &args->json, "Print JSON");
  add("kill", "Kill a node (SIGKILL)", true, [args] { return kill(*args); });
  add("pause", "Freeze a node (SIGSTOP)", true, [args] { return pause(*args); });
  add("resume", "Let a frozen node continue (SIGCONT)", true, [args] { return resume(*args); });
  add("stop", "Stop a node gracefully (SIGTERM)", true, [args] { return stop(*args); });
  add("start", "Restart a stopped node with its data", true, [args] {
    return start(*args);
  })->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  add("down", "Stop all nodes; their data is kept", false, [args] { return down(*args); });
}

}  // namespace weir::cli
