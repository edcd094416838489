#pragma once
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "tools/cluster/local_cluster.h"
#include "tools/drill/relay.h"
#include "tools/drill/small_disk.h"

namespace weir::drill {

class Flood;

/// What faults operate on.
struct Stage {
  cluster::LocalCluster* cluster = nullptr;
  Relay* relay = nullptr;     // only when the kind needs it
  SmallDisk* disk = nullptr;  // node 1's, only when the kind needs it
  std::string topic{};
  Flood* flood = nullptr;  // only when the kind floods
};

/// A failure that lasts for a while.
class Fault {
 public:
  virtual ~Fault() = default;
  virtual Status begin() = 0;
  /// Ends the failure, so that stopped nodes serve again. Also called after a begin() that failed half-way.
  virtual Status end() = 0;
};

enum class Victims { one, majority, all, none };
enum class Needs {
  nothing,
  own_cluster,    // it destroys data, or does more harm than a shared cluster should suffer
  spare_cluster,  // likewise, but a running cluster may start it and keep its report
  relay,
  small_disk,
};

/// One drill that `weir drill run` knows.
struct FaultKind {
  const char* name;
  const char* what;    // for `weir drill ls`
  const char* record;  // for the report, with {} for the victims
  Victims victims = Victims::one;
  Needs needs = Needs::nothing;
  std::chrono::milliseconds hold{0};  // from the end of begin() to end()
  std::unique_ptr<Fault> (*make)(const Stage&, std::vector<int> victims) = nullptr;
  int nodes = 3;            // of the drill's own cluster
  bool every_node = false;  // each node is a victim at least once
  bool floods = false;
  bool hides_store = false;  // the cluster needs the folder of `weir cluster up --store`, and the run a tiered topic

  /// Whether it may be started with the directory of a running cluster, and so from its dashboard.
  bool takes_dir() const { return needs == Needs::nothing || needs == Needs::spare_cluster; }
  bool takes_victim() const { return victims == Victims::one && needs != Needs::small_disk; }
};
const std::vector<FaultKind>& fault_kinds();
/// nullptr if there is no drill of this name.
const FaultKind* find_fault_kind(std::string_view name);

}  // namespace weir::drill
