#pragma once
#include <filesystem>
#include <string>
#include <vector>

namespace weir::cluster {

/// A user's local clusters: the default one, and links to those that were started in other directories. Links are only
/// hints: a cluster counts as running only while one of its processes does.
class KnownClusters {
 public:
  /// `home` is Weir's directory for this user; if it is empty, no cluster is known.
  explicit KnownClusters(std::filesystem::path home) : home_(std::move(home)) {}
  /// In $XDG_STATE_HOME/weir, else in ~/.local/state/weir.
  static KnownClusters of_user();

  const std::filesystem::path& home() const { return home_; }
  /// The directory of `weir cluster` without --dir; empty if the user has no home.
  std::string default_dir() const;
  bool is_default(const std::string& dir) const;
  /// Call this once a node runs in `dir`. A home that cannot be written is not an error: --dir still works.
  void remember(const std::string& dir) const;
  /// Removes the links to clusters that no longer run.
  void forget_stopped() const;
  /// The directories of the clusters that run; only the default one if that runs.
  std::vector<std::string> running() const;

 private:
  std::vector<std::filesystem::path> links() const;

  std::filesystem::path home_;
};

}  // namespace weir::cluster
