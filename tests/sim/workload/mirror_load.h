#pragma once
#include "tests/sim/checkers.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/workload/mirror_cluster.h"

namespace weir::sim {

/// Mirrors the workload's topics into a second cluster, which has faults and checkers of its own.
class MirrorLoad {
 public:
  MirrorLoad(SimCluster& source, Ledger& source_ledger, ClusterOptions options, uint32_t faults);
  void heal() { nemesis_.heal(); }
  /// Once the source has settled: waits for the copy, compares each of its replicas with the source, releases the
  /// topics and writes to them. Runs the world, and fails it if something is wrong.
  void finish();
  uint64_t compared() const { return compared_; }
  const std::map<std::string, int>& faults() const { return nemesis_.counts(); }

 private:
  /// What a replica holds from some offset on.
  struct Contents {
    std::vector<std::vector<uint8_t>> batches;  // with records, and without their leader epochs
    std::map<Offset, std::string> committed;    // For a compacted topic, this has only the latest value of each key.
  };

  void keep_checking();
  void keep_adding_topics();
  /// Runs the world until `lacking` returns nothing.
  bool reach(const std::function<std::string()>& lacking);
  std::vector<TopicPartition> partitions();
  std::string lag();
  Contents read(replication::Partition& replica, Offset from);
  void compare(const TopicPartition& tp);
  Result<Offset> write(const TopicPartition& tp, ProducerId producer);
  void release();

  SimWorld& world_;
  SimCluster& source_;
  Ledger& source_ledger_;
  MirrorCluster copy_;
  Checkers checkers_;
  Nemesis nemesis_;
  bool released_ = false;
  uint64_t compared_ = 0;
};

}  // namespace weir::sim
