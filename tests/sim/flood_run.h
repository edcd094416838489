#pragma once
#include <functional>
#include <list>
#include <string>

#include "tests/sim/checkers.h"
#include "tests/sim/workload/bulk_client.h"
#include "tests/sim/workload/flood_client.h"

namespace weir::sim {

/// The base of the runs in which producers flood three nodes: overload.cc and hardware.cc.
class FloodRun {
 protected:
  FloodRun(SimWorld& world, ClusterOptions options, int16_t acks)
      : world_(world), cluster_(world, std::move(options)), acks_(acks) {}

  /// Runs the world until `done`, which otherwise says what is missing.
  void await(const char* what, const std::function<bool(std::string&)>& done);
  /// Until the admin's work has ended, and the nodes agree.
  void await_ready(const char* what);
  /// Up to where the producers get their acknowledgements.
  Offset finished_end(replication::Partition& partition) const;
  /// The records up to there; with `leader`, only in the partitions that it leads.
  uint64_t finished_records(const std::string& topic, BrokerId leader = kNoBroker);
  /// The epochs of the quorum and of all partitions, which count elections and changes of leaders and ISRs.
  int64_t upheaval();
  /// Stops the producers, and checks that the replicas become equal and have all that acks=all has promised.
  void end_flood();

  SimWorld& world_;
  SimCluster cluster_;
  Ledger ledger_{world_};
  Checkers checkers_{world_, cluster_, ledger_};
  BulkClient admin_{world_, ledger_, "admin", 3};
  std::list<FloodClient> producers_;

 private:
  void check_nothing_lost();

  const int16_t acks_;
};

}  // namespace weir::sim
