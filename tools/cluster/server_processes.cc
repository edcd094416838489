#include "tools/cluster/server_processes.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string>

#include <fmt/format.h>

#include "tools/cluster/node_settings.h"

namespace weir::cluster {
namespace {

/// The FILE of `weir server FILE`, as the process in `proc` sees it; empty for any other process.
std::filesystem::path file_served_by(const std::filesystem::path& proc) {
  std::ifstream words(proc / "cmdline");
  std::string word;
  if (!std::getline(words, word, '\0') || !word.substr(word.rfind('/') + 1).starts_with("weir")) return {};
  if (!std::getline(words, word, '\0') || word != "server") return {};
  std::filesystem::path file;
  while (std::getline(words, word, '\0')) {
    if (word.find("node.id=") != std::string::npos) return {};  // it is not the node that the file describes
    // Through these links, the path also holds in another mount namespace.
    const std::filesystem::path path = proc.string() + (word.starts_with('/') ? "/root" : "/cwd/") + word;
    if (std::error_code none; file.empty() && std::filesystem::is_regular_file(path, none)) file = path;
  }
  return file;
}

config::Values properties_in(const std::filesystem::path& file) {
  const auto values = config::parse_properties(properties_text(file));
  return values ? *values : config::Values();
}

}  // namespace

std::vector<ServerProcess> server_processes() {
  std::vector<ServerProcess> out;
  std::error_code code;
  for (std::filesystem::directory_iterator it("/proc", code), end; !code && it != end; it.increment(code)) {
    const auto pid = static_cast<pid_t>(std::strtol(it->path().filename().c_str(), nullptr, 10));
    if (pid <= 0) continue;
    if (auto file = file_served_by(it->path()); !file.empty()) out.push_back({pid, std::move(file)});
  }
  return out;
}

std::filesystem::path log_file_of(pid_t pid) {
  std::error_code none;
  const std::filesystem::path target = std::filesystem::read_symlink(fmt::format("/proc/{}/fd/2", pid), none);
  return std::filesystem::is_regular_file(target, none) ? target : "";
}

std::vector<OtherServer> other_servers(const LocalCluster& cluster) {
  std::vector<OtherServer> out;
  const std::string cluster_id = cluster.stored_cluster_id();
  const std::vector<int> known = cluster.nodes();
  for (const ServerProcess& server : server_processes()) {
    config::Values own = properties_in(server.properties);
    const auto data = std::filesystem::path(fmt::format("/proc/{}/cwd", server.pid)) / own["log.dirs"];
    config::Values meta = properties_in(data / "meta.properties");
    const auto node = static_cast<int>(std::strtol(meta["node.id"].c_str(), nullptr, 10));
    if (!cluster_id.empty() && meta["cluster.id"] == cluster_id && std::ranges::count(known, node) == 0)
      out.push_back({node, server.pid, std::move(own)});
  }
  std::ranges::sort(out, {}, &OtherServer::node);
  return out;
}

}  // namespace weir::cluster
