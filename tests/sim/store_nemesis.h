#pragma once
#include <functional>
#include <map>
#include <string>

#include "tests/sim/sim_cluster.h"
#include "tests/sim/store.h"

namespace weir::sim {

/// Gives a cluster the store, and draws limits with which it gets hundreds of objects. `unit_bytes` is the size of the
/// smallest chunk.
void draw_tiering(SimStore& store, uint64_t seed, size_t unit_bytes, ClusterOptions& options);

/// Breaks the store as the world's seed decides, until told to stop. Faults may overlap.
class StoreNemesis {
 public:
  /// With `fills_disks`, the disks of the cluster are nearly full at times.
  StoreNemesis(SimCluster& cluster, bool fills_disks)
      : world_(cluster.world()), cluster_(cluster), store_(*cluster.store()), fills_disks_(fills_disks) {}
  void start();
  /// Lost objects stay lost, and calls that hang go on doing so.
  void heal();
  const std::map<std::string, int>& counts() const { return counts_; }

 private:
  Duration some(Duration from, Duration to);
  void later(Duration in, const std::function<void()>& task);
  /// Returns the name of the fault, or null if there was none.
  const char* strike();
  void fail_calls(SimStore::Call call, const SimStore::Fault& fault);
  const char* lose_objects();
  SimNode& any_broker();

  SimWorld& world_;
  SimCluster& cluster_;
  SimStore& store_;
  const bool fills_disks_;
  const Duration latency_ = store_.latency;
  bool healed_ = false;
  std::map<std::string, int> counts_;
};

}  // namespace weir::sim
