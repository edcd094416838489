#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace weir::sim {

/// A kind of fault, as named by `--faults`.
struct FaultKind {
  const char* name;
  const char* what;
  bool by_name_only = false;  // not in "all": hunts for one kind of bug
};
const std::vector<FaultKind>& fault_kinds();
/// Parses "all", "none" or names separated by commas into one bit for each row of fault_kinds(). Errors:
/// invalid_argument for an unknown name.
Result<uint32_t> parse_faults(const std::string& text);

/// The bit of one of them.
uint32_t fault_bit(std::string_view name);

/// Breaks machines, disks and links as the world's seed decides, until told to stop. Each fault lasts for a while, and
/// any number may overlap.
class Nemesis {
 public:
  Nemesis(SimWorld& world, SimCluster& cluster, uint32_t kinds);
  void start();
  /// Adds no new faults, repairs everything that is broken at once, and starts the nodes that are down.
  void heal();
  /// Whether no file is damaged any more. `why`: which one is.
  bool repaired(std::string& why);
  /// Whether a file of this partition has rotted at any time.
  bool has_rotted(const TopicPartition& tp) const { return rotted_.contains(tp); }
  const std::map<std::string, int>& counts() const { return counts_; }

 private:
  void next();
  void strike();
  bool on(const char* kind) const { return kinds_ & fault_bit(kind); }
  void later(Duration in, std::function<void()> task);
  Duration some(Duration from, Duration to);
  int any_node();
  void start_node(int i);
  void crash(int i, bool power, Duration down);
  /// Cuts the power at the `change`-th change of the disk from now on, or after `limit`.
  void doom(int i, uint64_t change, Duration limit);
  void cut_links();
  bool holds(int i, const TopicPartition& tp, Offset segment);
  /// Damages a file of a replica, and at times one of a second replica, unless the last ones are not repaired yet.
  void rot(int i);
  struct Sealed {
    TopicPartition tp;
    Offset base, end;
    bool compacted;
  };
  /// Of the node's replicas whose partitions are fully replicated.
  std::vector<Sealed> sealed_segments(int i);
  void rot(int i, const Sealed& segment);
  /// Until `until`, cuts off each new leader of the quorum soon after its election.
  void hunt(MonoTime until);
  void power_again(int i, int times);
  /// Kills a node and removes a file of its metadata log, unless a node is down or still lacks lost records.
  void lose_metadata(int i);

  SimWorld& world_;
  SimCluster& cluster_;
  const uint32_t kinds_;
  bool healed_ = false;
  struct Rotten {
    int node;
    TopicPartition tp;
    Offset segment;
    std::string path;
    FilePos at;
    uint8_t value;
    std::vector<uint8_t> before{};  // of an index: the bytes up to `at`
  };
  std::vector<Rotten> rotten_;
  std::set<TopicPartition> rotted_;
  LeaderEpoch hunted_ = kNoLeaderEpoch;
  std::map<std::string, int> counts_;
};

}  // namespace weir::sim
