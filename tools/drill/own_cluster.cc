#include "tools/drill/own_cluster.h"

#include <signal.h>
#include <stdlib.h>

#include <cerrno>
#include <fstream>
#include <random>

#include "tools/cluster/local_store.h"
#include "tools/cluster/node_settings.h"

namespace weir::drill {
namespace {

namespace fs = std::filesystem;

/// Port offsets: what a node listens on, and where the others reach it. Each kind has ten ports.
enum Kind { kafka = 0, peers = 10, controllers = 20, peers_relay = 30, controllers_relay = 40, all_ports = 50 };
/// Below the kernel's range for outgoing connections, in which a client could take a killed node's port before the node
/// is back.
constexpr int kPortsLow = 21'000, kPortsHigh = 31'900;
constexpr int kDiskMib = 512;

Result<int> find_ports() {
  std::random_device random;
  for (int attempt = 0; attempt < 200; ++attempt) {
    const int first = kPortsLow + static_cast<int>(random() % ((kPortsHigh - kPortsLow) / all_ports)) * all_ports;
    bool free = true;
    for (int i = 0; free && i < all_ports; ++i) free = cluster::is_free(first + i);
    if (free) return first;
  }
  return Error::complete(
      ErrorCode::busy_address, "drill",
      fmt::format("there are no {} free ports in a row between {} and {}", int{all_ports}, kPortsLow, kPortsHigh));
}

std::string at(int first, int node) { return fmt::format("127.0.0.1:{}", first + node); }

/// Peers and controllers are given the relay's addresses, or those of the nodes if there is no relay.
cluster::Settings listeners_of(int node, int nodes, int first, bool relayed, bool secure) {
  std::string voters;
  for (int v = 1; v <= nodes; ++v)
    voters += fmt::format("{}{}@{}", v > 1 ? "," : "", v, at(first + (relayed ? controllers_relay : controllers), v));
  const std::string clients = (secure ? "SASL_SSL://" : "PLAINTEXT://") + at(first + kafka, node);
  return {
      {"controller.quorum.voters", voters},
      {"listeners",
       fmt::format("{},PEER://{},CONTROLLER://{}", clients, at(first + peers, node), at(first + controllers, node))},
      {"advertised.listeners", fmt::format("{},PEER://{}", clients, at(first + (relayed ? peers_relay : peers), node))},
      {"inter.broker.listener.name", "PEER"},
      {"controller.listener.names", "CONTROLLER"},
      {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,PEER:PLAINTEXT,CONTROLLER:PLAINTEXT"}};
}

}  // namespace

Status OwnCluster::write_properties(const FaultKind& kind, int first_port, bool secure) {
  for (int node = 1; node <= kind.nodes; ++node) {
    cluster::Settings settings = cluster::settings_of_new_node(dir_.string(), node, kind.nodes);
    for (const auto& setting : listeners_of(node, kind.nodes, first_port, kind.needs == Needs::relay, secure))
      settings.push_back(setting);
    if (secure) std::ranges::move(cluster::security_settings(dir_.string()), std::back_inserter(settings));
    if (kind.hides_store) settings.emplace_back(cluster::kStoreKey, cluster::store_folder(dir_.string()));
    if (disk_ && node == 1) {
      settings.emplace_back("log.dirs", (disk_->path() / "data").string());
      settings.emplace_back("weir.free.bytes.floor", "0");
      settings.emplace_back("weir.journal.bytes", std::to_string(16 << 20));
    }
    const fs::path path = cluster_.file(node, ".properties");
    const std::string text = cluster::with_settings("", settings);
    TRY(cluster::check_properties(path.string(), text));
    std::ofstream(path) << text;
  }
  return {};
}

Result<std::unique_ptr<OwnCluster>> OwnCluster::start(const FaultKind& kind, const std::string& mutation,
                                                      const cluster::StoreAdmin& store_admin) {
  std::string dir = (fs::temp_directory_path() / "weir-drill.XXXXXX").string();
  if (!::mkdtemp(dir.data()))
    return Error::complete(ErrorCode::io_error, "drill", fmt::format("{}: {}", dir, std::strerror(errno)));
  cluster::LocalClusterOptions options{.end_with_caller = true};
  if (!mutation.empty()) options.arguments = {"--mutate", mutation};
  std::unique_ptr<OwnCluster> own(new OwnCluster(dir, std::move(options)));
  if (kind.needs == Needs::small_disk) {
    TRY_ASSIGN(own->disk_, SmallDisk::open(dir, kDiskMib));
  }
  TRY_ASSIGN(const int first, find_ports());
  TRY(own->write_properties(kind, first, store_admin != nullptr));
  if (store_admin) TRY(cluster::make_secrets(own->cluster_, store_admin));
  if (kind.needs == Needs::relay) {
    std::vector<Relay::Route> routes;
    auto port = [&](int offset, int node) { return static_cast<uint16_t>(first + offset + node); };
    for (int node = 1; node <= kind.nodes; ++node) {
      routes.push_back({node, port(peers_relay, node), port(peers, node)});
      routes.push_back({node, port(controllers_relay, node), port(controllers, node)});
    }
    TRY_ASSIGN(own->relay_, Relay::open(routes, kind.nodes, [c = &own->cluster_](int node) { return c->pid(node); }));
  }
  for (int node = 1; node <= kind.nodes; ++node) TRY(own->cluster_.start(node));
  for (int node = 1; node <= kind.nodes; ++node) TRY(own->cluster_.await_ready(node));
  return own;
}

OwnCluster::~OwnCluster() {
  if (disk_) disk_->speed_up();  // a process that is blocked on its disk cannot end
  for (int node : cluster_.nodes()) {
    if (pid_t pid = cluster_.pid(node)) ::kill(pid, SIGKILL);
  }
  for (int node : cluster_.nodes()) cluster_.await_end(node, std::chrono::seconds(10));
  relay_.reset();
  disk_.reset();
  std::error_code none;
  if (!kept_without_) {
    fs::remove_all(dir_, none);
    return;
  }
  for (int node : cluster_.nodes()) {
    for (const auto& entry : fs::directory_iterator(cluster_.properties(node)["log.dirs"], none)) {
      if (entry.path().filename().string().starts_with(*kept_without_)) fs::remove_all(entry.path(), none);
    }
  }
}

}  // namespace weir::drill
