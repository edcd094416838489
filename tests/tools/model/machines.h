#pragma once
#include <map>
#include <vector>

#include "tests/tools/model/scene.h"

namespace weir::model {

/// What happens to the machines of Weir's cluster, and what the operator then does by docs/operate/lost-machines.md.
/// With three replicas, none of it may lose a record.
class Machines {
 public:
  explicit Machines(Scene& scene) : scene_(scene), site_(scene.weir), cluster_(scene.weir.cluster()) {}

  /// Those that a cluster of its size survives.
  std::vector<Step> steps();
  /// Its successor has an empty disk. Precondition: there are three.
  Status lose(int machine);
  /// Takes them of all disks, at one moment.
  void take_snapshots();
  /// Sets all disks back, which loses what was written since.
  Status roll_all_back();
  /// Kills all nodes and empties their disks. The cluster keeps its id, as it does in a container.
  void lose_all();

 private:
  Status lose_two();
  Status roll_one_back();
  Status record_voters();
  Status change_addresses();
  int any() { return static_cast<int>(scene_.random.below(static_cast<uint64_t>(site_.nodes()))); }
  void configure();
  replication::QuorumNode& quorum(int machine) { return cluster_.node(machine)->services().quorum; }
  /// Waits until every node has all records and all metadata.
  Status await_in_sync();
  Status start();
  template <class Response, class Request>
  Status change_quorum(const Request& request, int16_t version);

  Scene& scene_;
  Site& site_;
  sim::SimCluster& cluster_;
  bool has_recorded_voters_ = false;
  uint16_t controller_port_ = sim::SimCluster::kControllerPort;
  std::map<int, sim::SimFs::Snapshot> snapshots_;
};

}  // namespace weir::model
