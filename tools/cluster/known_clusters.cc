#include "tools/cluster/known_clusters.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "tools/cluster/local_cluster.h"

namespace weir::cluster {
namespace {

namespace fs = std::filesystem;

/// Empty unless the variable holds an absolute path; the XDG specification says to ignore relative ones.
fs::path absolute_path_in(const char* variable) {
  const char* value = std::getenv(variable);
  return value != nullptr && value[0] == '/' ? value : "";
}

bool has_running_node(const fs::path& dir) { return !LocalCluster(dir.string()).running_nodes().empty(); }

}  // namespace

KnownClusters KnownClusters::of_user() {
  if (const fs::path state = absolute_path_in("XDG_STATE_HOME"); !state.empty()) return KnownClusters(state / "weir");
  fs::path home = absolute_path_in("HOME");
  if (const passwd* user = home.empty() ? ::getpwuid(::getuid()) : nullptr) home = user->pw_dir;
  return KnownClusters(home.empty() ? home : home / ".local/state/weir");
}

std::string KnownClusters::default_dir() const { return home_.empty() ? "" : (home_ / "cluster").string(); }

bool KnownClusters::is_default(const std::string& dir) const {
  std::error_code ignored;
  return !home_.empty() && (dir == default_dir() || fs::equivalent(dir, default_dir(), ignored));
}

std::vector<fs::path> KnownClusters::links() const {
  std::vector<fs::path> out;
  std::error_code code;
  if (home_.empty()) return out;
  for (fs::directory_iterator it(home_ / "running", code); !code && it != fs::directory_iterator();
       it.increment(code)) {
    std::error_code ignored;
    if (it->is_symlink(ignored)) out.push_back(it->path());
  }
  return out;
}

void KnownClusters::remember(const std::string& dir) const {
  std::error_code code;
  const fs::path target = fs::canonical(dir, code);
  if (code || home_.empty() || is_default(dir)) return;
  forget_stopped();
  fs::create_directories(home_ / "running", code);
  fs::create_directory_symlink(target, home_ / "running" / fmt::format("{:016x}", fs::hash_value(target)), code);
}

void KnownClusters::forget_stopped() const {
  std::error_code ignored;
  for (const fs::path& link : links()) {
    if (!has_running_node(link)) fs::remove(link, ignored);
  }
}

std::vector<std::string> KnownClusters::running() const {
  if (!home_.empty() && has_running_node(default_dir())) return {default_dir()};
  std::vector<std::string> dirs;
  for (const fs::path& link : links()) {
    std::error_code code;
    const fs::path dir = fs::canonical(link, code);
    if (!code && has_running_node(dir)) dirs.push_back(dir.string());
  }
  std::ranges::sort(dirs);
  dirs.erase(std::unique(dirs.begin(), dirs.end()), dirs.end());
  return dirs;
}

}  // namespace weir::cluster
