#include "tools/cli/cluster/cluster.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/secret_file.h"
#include "base/text/shell_word.h"
#include "base/text/split.h"
#include "base/text/url_text.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/local_security.h"
#include "tools/cluster/local_store.h"
#include "tools/cluster/node_settings.h"
#include "tools/cluster/server_processes.h"

/// `weir cluster`: runs nodes as processes on this machine. tools/cluster/README.md describes the files in DIR.
namespace weir::cli {
namespace {

namespace fs = std::filesystem;
using cluster::KnownClusters;
using cluster::LocalCluster;
using cluster::NodeState;
using cluster::Ports;
using cluster::Settings;

constexpr size_t kLocalNodesMax = 9;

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

/// Ten above the Kafka port, or further up in steps of ten until `count` ports are free.
Result<int> controller_port_for(int kafka, int http, int nodes, int count) {
  for (int port = kafka + 10; port <= kafka + 100 && port + count - 1 <= 65'535; port += 10) {
    bool good = port + count <= http || http + nodes <= port;
    for (int i = 0; good && i < count; ++i) good = cluster::is_free(port + i);
    if (good) return port;
  }
  return failed(
      fmt::format("between {} and {} there are no {} free ports in a row for the controllers' listeners; choose "
                  "one with --controller-port",
                  kafka + 10, kafka + 100, count));
}

/// Adds what --set, --store and --allow-drills ask for.
Result<Settings> with_given(Settings out, const ClusterArgs& args) {
  if (args.allow_drills) out.emplace_back("weir.drills.dir", fs::weakly_canonical(fs::absolute(args.dir)).string());
  if (args.store) out.emplace_back(cluster::kStoreKey, cluster::store_folder(args.dir));
  for (const std::string& s : args.set) {
    size_t eq = s.find('=');
    if (eq == std::string::npos || eq == 0) return usage(fmt::format("--set {} is not key=value", s));
    auto& [key, value] = out.emplace_back(s.substr(0, eq), s.substr(eq + 1));
    if (args.store && key == cluster::kStoreKey) return usage(fmt::format("give either --store or --set {}", key));
    // The nodes cannot work without their rights, and the commands not without the admin's.
    if (key == "super.users" && (args.secure || cluster::is_secured(args.cluster())))
      value = fmt::format("{};{}", cluster::kSuperUsers, value);
  }
  return out;
}

/// A value of weir.http.listeners, with HTTPS if the cluster has that.
std::string dashboard_listener(const ClusterArgs& args, int port) {
  const bool https = args.secure || args.cluster().properties(1)["weir.http.listeners"].starts_with("https://");
  return fmt::format("{}127.0.0.1:{}", https ? "https://" : "", port);
}

/// The settings to write to a node's file: all for a new node, otherwise only those given on the command line.
Result<Settings> settings_of(const ClusterArgs& args, const Ports& ports, int id, int voters, bool fresh) {
  Settings out;
  if (fresh) out = cluster::settings_of_new_node(args.dir, id, voters);
  if (ports.controller) std::ranges::move(cluster::listeners_of(ports, id, voters), std::back_inserter(out));
  if (fresh && args.secure) std::ranges::move(cluster::security_settings(args.dir), std::back_inserter(out));
  if (fresh || args.http_port) out.emplace_back("weir.http.listeners", dashboard_listener(args, ports.http + id - 1));
  if (!args.racks.empty()) out.emplace_back("broker.rack", args.racks[static_cast<size_t>(id - 1) % args.racks.size()]);
  return with_given(std::move(out), args);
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
  // The ports of a secure cluster's peers follow those of its controllers.
  const bool secure = fresh ? args.secure : cluster::is_secured(cluster);
  const int controller_ports = secure ? 2 * nodes : nodes;
  if (args.controller_port) {
    p.controller = *args.controller_port;
  } else if (fresh || args.kafka_port) {
    TRY_ASSIGN(p.controller, controller_port_for(p.kafka, p.http, nodes, controller_ports));
  }
  auto apart = [&](const char* one, int a, int count, const char* other, int b) -> Status {
    if (a >= b + nodes || b >= a + count) return {};
    return usage(fmt::format("{} {} and {} {}: {} nodes need {} ports of each{}", one, a, other, b, nodes, nodes,
                             count > nodes ? ", and as many for peers after the controllers'" : ""));
  };
  TRY(apart("--kafka-port", p.kafka, nodes, "--http-port", p.http));
  if (!p.controller) return p;
  TRY(apart("--controller-port", p.controller, controller_ports, "--kafka-port", p.kafka));
  TRY(apart("--controller-port", p.controller, controller_ports, "--http-port", p.http));
  if (secure) p.peers = p.controller + nodes;
  if (!secure && !cluster::is_plaintext(cluster.properties(1))) {
    return usage(
        fmt::format("new ports would replace this cluster's secured listeners; change them in {} and the "
                    "other nodes' files",
                    cluster.file(1, ".properties").string()));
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
  for (const std::string& listener : split_list((*values)["listeners"])) {
    if (listener.starts_with("CONTROLLER"))
      TRY(check(listener, "controller", "--controller-port"));
    else if (listener.starts_with("PEER"))
      TRY(check(listener, "peer", "--controller-port"));
    else
      TRY(check(listener, "Kafka", "--kafka-port"));
  }
  return check((*values)["weir.http.listeners"], "dashboard", "--http-port");
}

Status check_none_runs(const ClusterArgs& args, const LocalCluster& cluster, const std::vector<int>& ids) {
  std::vector<int> running, stopped;
  for (int id : ids) (cluster.pid(id) ? running : stopped).push_back(id);
  if (running.empty()) return {};
  if (args.allow_drills || args.store)
    return failed(fmt::format("a cluster already runs in {}; {} stops it, and {} then starts it on its data", args.dir,
                              args.command("down"), args.command(args.store ? "up --store" : "up --allow-drills")));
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
    if (nodes < 1 || std::cmp_greater(nodes, kLocalNodesMax))
      return usage(fmt::format("-n must be between 1 and {}", kLocalNodesMax));
    for (int id = 1; id <= nodes; ++id) ids.push_back(id);
  } else if (args.nodes && static_cast<int>(ids.size()) != *args.nodes) {
    return usage(fmt::format(
        "{} holds a cluster of {} node{}; leave -n out, or choose another --dir. {} adds a node to a running cluster",
        args.dir, ids.size(), ids.size() == 1 ? "" : "s", args.command("add")));
  }
  return ids;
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
  const std::string http = cluster::dashboard_url(cluster.properties(1)["weir.http.listeners"]);
  fmt::print("{} ready.\n  Kafka      {}\n  Dashboard  {}\n  Directory  {}\n",
             ids.size() == 1 ? "1 node is" : fmt::format("{} nodes are", ids.size()), cluster.bootstrap(ids),
             http.empty() ? "off" : http, args.dir);
  if (cluster::uses_store_folder(cluster)) fmt::print("  Store      {}\n", cluster::store_folder(args.dir));
  if (cluster::is_secured(cluster)) fmt::print("{}", local_security_text(args));
  fmt::print(
      "Next:\n"
      "  Write      echo hello | weir produce greetings{0}\n"
      "  Read       weir consume greetings -e{0}\n"
      "  Stop       weir cluster down{1}\n",
      address_option(args), args.dir_option());
  return {};
}

/// `given`, or else the first port from `first` on that is free and that no node of the cluster has, running or not.
int port_for_added_node(const LocalCluster& cluster, std::optional<int> given, int first) {
  if (given) return *given;
  std::set<int> taken;
  for (const int id : cluster.nodes()) {
    config::Values values = cluster.properties(id);
    for (const char* key : {"listeners", "weir.http.listeners"})
      for (const std::string& address : split_list(values[key])) taken.insert(port_of(address));
  }
  while (first < 65'535 && (taken.contains(first) || !cluster::is_free(first))) ++first;
  return first;
}

/// With TLS or SASL, it has each of the first node's listeners but the controller's, and none that is open.
std::string listeners_of_added_node(const LocalCluster& cluster, int first, int kafka) {
  config::Values model = cluster.properties(first);
  if (cluster::is_plaintext(model)) return fmt::format("PLAINTEXT://127.0.0.1:{}", kafka);
  std::vector<std::string> out;
  int port = kafka;
  for (const std::string& listener : split_list(model["listeners"])) {
    const std::string name = std::string(split_scheme(listener).name);
    if (std::ranges::count(split_list(model["controller.listener.names"]), name) > 0) continue;
    if (!out.empty()) port = port_for_added_node(cluster, std::nullopt, std::max(port + 1, port_of(listener)));
    out.push_back(fmt::format("{}://127.0.0.1:{}", name, port));
  }
  return fmt::format("{}", fmt::join(out, ","));
}

/// The file of a further broker: that of the first node, but for what tells nodes apart.
Result<std::string> properties_of_added_node(const ClusterArgs& args, const LocalCluster& cluster, int first, int id) {
  const int kafka = port_for_added_node(cluster, args.kafka_port, port_of(cluster.kafka_address(first)) + id - first);
  const std::string listener = listeners_of_added_node(cluster, first, kafka);
  Settings own = {{"process.roles", "broker"},
                  {"node.id", std::to_string(id)},
                  {"log.dirs", fs::absolute(fs::path(args.dir) / fmt::format("data-{}", id)).string()},
                  {"listeners", listener},
                  {"advertised.listeners", listener}};
  if (const int http = port_of(cluster.properties(first)["weir.http.listeners"]); http != 0 || args.http_port) {
    const int port = port_for_added_node(cluster, args.http_port, http + id - first);
    own.emplace_back("weir.http.listeners", dashboard_listener(args, port));
  }
  if (!args.rack.empty()) own.emplace_back("broker.rack", args.rack);
  std::vector<std::string> dropped = {"broker.id", "broker.rack", "weir.http.advertised.url"};
  for (const auto& [key, value] : own) dropped.push_back(key);
  TRY_ASSIGN(const Settings settings, with_given(std::move(own), args));
  return cluster::with_settings(
      cluster::without_settings(cluster::properties_text(cluster.file(first, ".properties")), dropped), settings);
}

Status add_broker(const ClusterArgs& args) {
  LocalCluster cluster = args.cluster();
  TRY_ASSIGN(const std::vector<int> ids, nodes_of(args, cluster));
  if (ids.size() >= kLocalNodesMax) return usage(fmt::format("a local cluster has at most {} nodes", kLocalNodesMax));
  if (cluster.running_nodes().empty())
    return failed(fmt::format("the cluster in {} is stopped; {} starts it", args.dir, args.command("up")));
  int id = ids.back() + 1;
  for (const auto& other : cluster::other_servers(cluster)) id = std::max(id, other.node + 1);
  while (fs::exists(fs::path(args.dir) / fmt::format("data-{}", id))) ++id;
  const fs::path path = cluster.file(id, ".properties");
  TRY_ASSIGN(const std::string text, properties_of_added_node(args, cluster, ids.front(), id));
  TRY(cluster::check_properties(path.string(), text));
  if ((*config::parse_properties(text))["node.id"] != std::to_string(id))
    return usage(fmt::format("the new node gets the id {}; leave node.id out", id));
  TRY(check_ports_are_free(id, text));
  TRY(cluster.save_properties(id, text));
  if (cluster::is_secured(cluster)) TRY(cluster::make_private_log_dir(cluster.properties(id)["log.dirs"]));
  TRY(cluster.start(id));
  if (Status ready = args.no_wait ? Status() : cluster.await_ready(id); !ready) {
    return failed(fmt::format("{}\nThe node stays in the cluster, with its settings in {}; {} takes it out",
                              explain(ready.error()), path.string(), args.command(fmt::format("remove {}", id))),
                  ready.code());
  }
  config::Values values = cluster.properties(id);
  if (values["broker.rack"].empty() != cluster.properties(ids.front())["broker.rack"].empty())
    fmt::print(stderr, "weir: only some nodes have a rack; those without one count as one rack\n");
  const std::string http = cluster::dashboard_url(values["weir.http.listeners"]);
  fmt::print(
      "Node {} {}. It is a broker, and has no partitions yet.\n  Kafka      {}\n  Dashboard  {}\n"
      "Next:\n  Give it its share of the partitions:  weir balance{}\n",
      id, args.no_wait ? "is starting" : "serves", cluster.kafka_address(id), http.empty() ? "off" : http,
      address_option(args));
  return {};
}

Status kill(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(chosen_nodes(args, cluster));
  TRY(cluster.signal(*args.node, SIGKILL));
  cluster.await_end(*args.node, std::chrono::seconds(5));
  fmt::print("Node {} is killed; {} starts it again.\n", *args.node, args.command(fmt::format("start {}", *args.node)));
  return {};
}

Status pause(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(chosen_nodes(args, cluster));
  TRY(cluster.signal(*args.node, SIGSTOP));
  fmt::print("Node {} is frozen; {} lets it continue.\n", *args.node,
             args.command(fmt::format("resume {}", *args.node)));
  return {};
}

Status resume(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(chosen_nodes(args, cluster));
  const bool was_paused = cluster.state(*args.node) == NodeState::paused;
  TRY(cluster.signal(*args.node, SIGCONT));
  fmt::print("Node {} {}.\n", *args.node, was_paused ? "continues" : "was not frozen");
  return {};
}

Status stop(const ClusterArgs& args) {
  const LocalCluster cluster = args.cluster();
  TRY(chosen_nodes(args, cluster));
  TRY(stop_node(args, cluster, *args.node));
  fmt::print("Node {} is stopped; {} starts it again.\n", *args.node,
             args.command(fmt::format("start {}", *args.node)));
  return {};
}

Status start(const ClusterArgs& args) {
  LocalCluster cluster = args.cluster();
  TRY(chosen_nodes(args, cluster));
  TRY(cluster.start(*args.node));
  KnownClusters::of_user().remember(args.dir);
  if (!args.no_wait) TRY(cluster.await_ready(*args.node));
  fmt::print("Node {} {}.\n", *args.node, args.no_wait ? "is starting" : "serves");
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

Result<std::vector<int>> chosen_nodes(const ClusterArgs& args, const LocalCluster& cluster) {
  TRY_ASSIGN(std::vector<int> ids, nodes_of(args, cluster));
  if (!args.node) return ids;
  if (std::ranges::count(ids, *args.node) > 0) return std::vector{*args.node};
  const bool in_a_row = std::cmp_equal(ids.back(), ids.size());
  return usage(fmt::format("there is no node {} in {}, whose nodes are {}", *args.node, args.dir,
                           in_a_row ? fmt::format("1 to {}", ids.size()) : fmt::format("{}", fmt::join(ids, ", "))));
}

Status stop_node(const ClusterArgs& args, const LocalCluster& cluster, int node) {
  TRY(cluster.signal(node, SIGTERM));
  (void)cluster.signal(node, SIGCONT);  // a frozen node gets the first signal only when it continues
  if (cluster.await_end(node, std::chrono::seconds(15))) return {};
  return failed(fmt::format("node {} did not end within 15 s; {} ends it at once", node,
                            args.command(fmt::format("kill {}", node))));
}

std::string address_option(const ClusterArgs& args) {
  const char* brokers = std::getenv("WEIR_BROKERS");
  const bool found = args.dir_option().empty() && (brokers == nullptr || brokers[0] == '\0') && cluster::is_free(9092);
  return found ? "" : " --dir " + shell_word(args.dir);
}

Status launch_nodes(const ClusterArgs& args, LocalCluster& cluster) {
  const bool fresh = cluster.nodes().empty();
  TRY_ASSIGN(const std::vector<int> ids, nodes_to_start(args, cluster));
  const int voters = static_cast<int>(fresh ? ids.size() : cluster.voters().size());
  if (args.racks.size() > ids.size()) return usage("--racks names more racks than there are nodes");
  if (args.secure && fresh) TRY(cluster::check_room_for_secrets(args.dir));
  if (args.secure && !fresh && !cluster::is_secured(cluster)) {
    return usage(
        fmt::format("the cluster in {} was not created with --secure. Choose another --dir for a new one, or "
                    "secure this one with its data as docs/operate/security.md describes",
                    args.dir));
  }
  if (args.store && !cluster.properties(1)[cluster::kStoreKey].empty() && !cluster::uses_store_folder(cluster))
    return usage(
        fmt::format("the cluster in {} has another store, which may hold its records; leave --store out", args.dir));
  TRY(check_none_runs(args, cluster, ids));
  TRY_ASSIGN(const Ports ports, ports_of(args, cluster, ids.back(), fresh));
  // Check everything before anything is written.
  std::vector<std::string> texts;
  for (int id : ids) {
    const fs::path path = cluster.file(id, ".properties");
    TRY_ASSIGN(const Settings settings, settings_of(args, ports, id, voters, fresh));
    texts.push_back(settings.empty() ? cluster::properties_text(path)
                                     : cluster::with_settings(cluster::properties_text(path), settings));
    TRY(cluster::check_properties(path.string(), texts.back()));
    TRY(check_ports_are_free(id, texts.back()));
  }
  std::error_code code;
  fs::create_directories(args.dir, code);
  if (code) return failed(fmt::format("{} cannot be made: {}", args.dir, code.message()));
  for (size_t i = 0; i < ids.size(); ++i) TRY(cluster.save_properties(ids[i], texts[i]));
  if (args.secure && fresh) {
    if (Status made = cluster::make_secrets(cluster, args.store_admin); !made) {
      for (int id : ids) fs::remove(cluster.file(id, ".properties"), code);
      return made;
    }
  } else if (args.kafka_port && cluster::is_secured(cluster)) {
    if (const auto password = read_secret_file(args.dir + "/" + cluster::kPasswordFile))
      TRY(cluster::write_admin_files(cluster, *password));
  }
  TRY(cluster::put_store_back(args.dir));
  for (int id : ids) TRY(cluster.start(id));
  KnownClusters::of_user().remember(args.dir);
  return {};
}

void add_cluster(Command& app, const cluster::StoreAdmin& store_admin) {
  auto* cmd = app.add_subcommand("cluster", "Run a cluster of local processes");
  auto args = std::make_shared<ClusterArgs>();
  args->store_admin = store_admin;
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
  u->add_option("--racks", &args->racks, "Racks, such as a,b,c, which the nodes get in turn; kept for later starts")
      ->separator(',')
      ->one_value_each();
  u->add_flag("--secure", &args->secure,
              "Create the cluster with TLS, logins and ACLs; writes ca.pem and an admin's client.properties");
  u->add_flag("--store", &args->store,
              "Keep the old records of tiered topics in the folder DIR/store; kept for later starts");
  u->add_flag("--allow-drills", &args->allow_drills,
              "Let the dashboard start drills, which kill and freeze these nodes; kept for later starts");
  u->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  auto* a = add("add", "Start another broker, with the settings of node 1", false,
                [args] { return add_broker(*args); });
  a->add_option("--rack", &args->rack, "The broker's rack (broker.rack)");
  a->add_option("--set", &args->set, "KEY=VALUE for the broker's server.properties; repeatable");
  a->add_option("--kafka-port", &args->kafka_port, "The broker's Kafka port (default: the next free one)")
      ->range(1, 65'535);
  a->add_option("--http-port", &args->http_port, "The broker's dashboard port (default: the next free one)")
      ->range(1, 65'535);
  a->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  auto* d = add("remove", "Stop an added node that `weir node drain` has emptied, and take it out of the cluster", true,
                [args] { return remove_local_node(*args); });
  auto* r = add("restart", "Restart a node, or all: one at a time, each once the previous one is back in sync", false,
                [args] { return restart_nodes(*args); });
  for (Command* sub : {d, r})
    add_command_config_option(*sub, args->command_config)
        ->help("Client properties for TLS and the login (default: the cluster's client.properties)");
  r->add_option("NODE", &args->node, "Id of the node (default: all)");
  takes_time(r->add_option("--timeout", &args->timeout_s, "How long to wait for each node: seconds, or 5m or 1h"))
      ->show_default()
      ->range(1, 86'400);
  auto* l = add("logs", "Print what a node has logged, or the logs of all nodes merged by time", false,
                [args] { return print_node_logs(*args); });
  l->add_option("NODE", &args->node, "Id of the node (default: all)");
  l->add_flag("-f,--follow", &args->follow, "Keep printing new lines, until Ctrl-C");
  l->add_option("-n,--lines,--tail", &args->lines, "Only this many of each node's last lines (default: all)")
      ->non_negative();
  add("ps", "List the nodes, with their data directories and log files", false, [args] {
    return list_local_nodes(*args);
  })->add_flag("--json", &args->json, "Print JSON");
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
