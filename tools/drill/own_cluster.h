#pragma once
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "tools/cluster/local_security.h"
#include "tools/drill/faults.h"

namespace weir::drill {

/// A cluster for one drill, in a temporary directory, with the relay or the disk that its faults need. The nodes end
/// with this object, and with the thread that created it.
class OwnCluster {
 public:
  /// With `store_admin`, it is secured as by `weir cluster up --secure`.
  static Result<std::unique_ptr<OwnCluster>> start(const FaultKind& kind, const std::string& mutation,
                                                   const cluster::StoreAdmin& store_admin);
  ~OwnCluster();
  OwnCluster(const OwnCluster&) = delete;
  OwnCluster& operator=(const OwnCluster&) = delete;

  cluster::LocalCluster& nodes() { return cluster_; }
  Relay* relay() { return relay_.get(); }
  SmallDisk* disk() { return disk_.get(); }
  /// Keeps the directory with the nodes' data and logs for inspection, but for the partitions of `bulky_topic`.
  void keep(std::string bulky_topic) { kept_without_ = std::move(bulky_topic); }
  const std::filesystem::path& dir() const { return dir_; }

 private:
  OwnCluster(std::filesystem::path dir, cluster::LocalClusterOptions options)
      : dir_(std::move(dir)), cluster_(dir_.string(), std::move(options)) {}
  Status write_properties(const FaultKind& kind, int first_port, bool secure);

  const std::filesystem::path dir_;
  cluster::LocalCluster cluster_;
  std::unique_ptr<SmallDisk> disk_;
  std::unique_ptr<Relay> relay_;
  std::optional<std::string> kept_without_;
};

}  // namespace weir::drill
