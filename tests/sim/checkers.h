#pragma once
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "broker/diagnosis/status/rolling_readiness.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/ledger.h"
#include "tests/sim/workload/table.h"

namespace weir::sim {

/// Invariants inside the nodes, checked from outside between events. A violation fails the world.
class Checkers {
 public:
  Checkers(SimWorld& world, SimCluster& cluster, Ledger& ledger) : world_(world), cluster_(cluster), ledger_(ledger) {}

  /// One leader per epoch (partitions and quorum); a leader of the quorum never forgets its vote for itself; high
  /// watermarks never fall while a process lives; log start ≤ last stable ≤ high watermark ≤ log end; metadata images
  /// agree at equal offsets; the logs' own invariants; no replica reports a loss; a node that lets a rolling restart
  /// continue has all that was committed before its start.
  void check();
  /// Whether all nodes serve, all replicas are in sync, no transaction is open and all images are equal. `why`: what is
  /// not.
  bool converged(std::string& why);
  /// At the end: checks that the replicas' logs are equal below the high watermark and hold what the ledger knows. Runs
  /// the world for a while.
  void compare_logs();
  /// Likewise: every replica of the compacted topic has these rows, however far it was compacted.
  void check_table(const table::Rows& expected);
  std::vector<std::vector<uint8_t>> read_all(replication::Partition& partition, Offset from, Offset end, bool& ok);
  uint64_t checks() const { return checks_; }

 private:
  void check_node(int i);
  void check_readiness(int i);
  void check_eligible(replication::Partition& leader, const replication::PartitionImage& placed);
  /// A leader counts no record as durable on a follower that is still writing it.
  void check_acknowledgments(replication::Partition& leader, Offset deleted_below);
  void check_image(int i, const replication::MetadataImage& image);

  SimWorld& world_;
  SimCluster& cluster_;
  Ledger& ledger_;
  std::map<std::tuple<Uuid, PartitionId, LeaderEpoch>, int> leaders_;
  std::map<LeaderEpoch, int> quorum_leaders_;
  std::map<int, LeaderEpoch> last_led_;  // the last epoch in which each node led the quorum
  struct Seen {
    uint64_t life = 0;
    Offset high_watermark = 0;
    LeaderEpoch epoch = -1;
    int32_t damages = 0;  // that have already explained a fall of the high watermark
    Offset log_start = 0;
  };
  std::map<std::tuple<int, Uuid, PartitionId>, Seen> watermarks_;
  WallMillis latest_wall_ = 0;            // that any node's clock has shown
  std::map<int, Duration> small_errors_;  // the last error of each machine's clock that its node took as it was
  std::map<int, std::pair<uint64_t, Offset>> quorum_watermarks_;
  std::map<std::pair<Uuid, PartitionId>, Offset> deleted_below_;  // the highest log start on any replica
  std::map<Offset, uint64_t> images_;
  std::map<int, const void*> last_image_;
  using Ends = std::map<std::pair<Uuid, PartitionId>, Offset>;
  struct Start {
    uint64_t life = 0;
    Ends committed{};  // before this process began
    broker::RollingReadiness readiness{};
  };
  Start& start_of(int i);
  std::map<int, Start> starts_;
  uint64_t checks_ = 0;
};

}  // namespace weir::sim
