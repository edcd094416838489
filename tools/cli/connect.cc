// Decides which cluster a command talks to; session.h declares `connect`.
#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "tools/cli/next_command.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/local_cluster.h"

namespace weir::cli {
namespace {

constexpr const char* kUsualAddress = "localhost:9092";

Result<client::Client> connect_to(const std::string& addresses, int timeout_s) {
  client::ClientOptions options;
  TRY_ASSIGN(options.bootstrap, client::parse_bootstrap(addresses));
  options.retry_ms = timeout_s * 1000;
  // A single request gets only part of the time, so that some is left to try another node when one freezes.
  options.connection.request_timeout_ms = std::min(8'000, timeout_s * 1000);
  options.connection.connect_timeout_ms = std::min(5000, timeout_s * 1000);
  options.connection.client_id = "weir-cli";
  client::Client client(std::move(options));
  TRY(client.any());
  return client;
}

/// Another cluster may have taken the ports of stopped nodes, so their addresses are used only if no node is known to
/// run (they may have been started by hand), and then the cluster id must match.
Result<client::Client> connect_to_dir(const std::string& dir, int timeout_s) {
  const cluster::LocalCluster local(dir);
  const std::string up = fmt::format("`weir cluster up --dir {}`", shell_word(dir));
  if (const std::vector<int> running = local.running_nodes(); !running.empty())
    return connect_to(local.bootstrap(running), timeout_s);
  const std::string addresses = local.bootstrap(local.nodes());
  if (addresses.empty()) return usage(fmt::format("{} holds no cluster; {} starts one", dir, up));
  TRY_ASSIGN(client::Client client, connect_to(addresses, timeout_s));
  const std::string id = local.stored_cluster_id();
  if (id.empty()) return client;
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>{}));
  if (metadata.cluster_id == id) return client;
  return failed(fmt::format("the cluster in {} is stopped, and another one uses its ports; stop that one, then {} "
                            "starts this one",
                            dir, up),
                ErrorCode::connection_failed);
}

/// Whatever listens at the usual address wins over local clusters, even if it is frozen or expects TLS.
Result<client::Client> connect_to_any(int timeout_s) {
  const auto known = cluster::KnownClusters::of_user();
  const std::vector<std::string> dirs = known.running();
  auto usual = connect_to(kUsualAddress, timeout_s);
  if (usual || usual.code() != ErrorCode::connection_failed ||
      std::string_view(usual.error().where) == client::kSaysAll) {
    if (!dirs.empty())
      fmt::print(stderr, "weir: using {}; --dir {} selects the local cluster instead\n", kUsualAddress,
                 shell_word(dirs[0]));
    return usual;
  }
  if (dirs.empty()) {
    return failed(fmt::format("{}, and no local cluster is running; `weir cluster up` starts one, and `-b HOST:PORT` "
                              "selects another cluster",
                              usual.error().detail),
                  ErrorCode::connection_failed);
  }
  if (dirs.size() > 1) {
    std::string choices;
    for (const std::string& dir : dirs) choices += "\n  --dir " + shell_word(dir);
    return usage("several local clusters are running; choose one:" + choices);
  }
  if (!known.is_default(dirs[0])) {
    fmt::print(stderr, "weir: using the local cluster in {}\n", dirs[0]);
    set_address(" --dir " + shell_word(dirs[0]));
  }
  return connect_to_dir(dirs[0], timeout_s);
}

}  // namespace

Result<client::Client> connect(const ClusterOptions& options) {
  if (!options.bootstrap.empty()) {
    set_address(" -b " + shell_word(options.bootstrap));
    return connect_to(options.bootstrap, options.timeout_s);
  }
  if (!options.dir.empty()) {
    set_address(" --dir " + shell_word(options.dir));
    return connect_to_dir(options.dir, options.timeout_s);
  }
  const char* brokers = std::getenv("WEIR_BROKERS");
  if (brokers != nullptr && brokers[0] != '\0') return connect_to(brokers, options.timeout_s);
  return connect_to_any(options.timeout_s);
}

}  // namespace weir::cli
