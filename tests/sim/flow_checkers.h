#pragma once
#include <functional>
#include <map>
#include <string>

#include "tests/sim/sim_cluster.h"

namespace weir::sim {

/// Checks how bytes flow from node 1 to one receiver in a cluster without faults, from its construction on. A violation
/// fails the world, with a message that begins with the name of the checker.
class FlowCheckers {
 public:
  FlowCheckers(SimCluster& cluster, SimNode& receiver);

  /// Progress: runs the world until `done`, which may take a few times what the disks and links need. `why` says what
  /// is missing.
  void await(Duration needed, const std::function<bool(std::string& why)>& done);
  /// Waste: at most two bytes were read, and at most two sent, for each that was delivered.
  void check_waste(uint64_t delivered_bytes);
  /// Fairness: no partition was served more than twice while another one waited.
  void check_fairness(int64_t overtakings);

  /// From now on, await() checks that no replica leaves an ISR.
  void watch_isrs() { watches_isrs_ = true; }
  /// From now on, await() checks how much of the topic waits for the disk of that machine.
  struct Unwritten {
    int machine = 0;
    std::string topic;
    uint64_t record_bytes = 0, bytes_max = 0;
  };
  void watch_memory(Unwritten limit) { unwritten_ = std::move(limit); }

 private:
  void check_isrs();
  void check_memory();
  uint64_t read_bytes() const;
  uint64_t sent_bytes() const;

  SimCluster& cluster_;
  SimWorld& world_;
  SimNode& receiver_;
  const MonoTime began_;
  const uint64_t read_before_, sent_before_;
  bool watches_isrs_ = false;
  std::map<TopicPartition, size_t> isr_sizes_;
  Unwritten unwritten_;
};

}  // namespace weir::sim
