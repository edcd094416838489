#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/clock_steps.h"
#include "tests/sim/sim_cluster.h"

namespace weir::sim {

/// A kind of fault, as named by `--faults`.
struct FaultKind {
  const char* name;
  const char* what;
  bool by_name_only = false;  // not in "all": hunts for one kind of bug
};
const std::vector<FaultKind>& fault_kinds();
/// Parses "none", or names separated by commas, among which "all" may be, into one bit for each row of fault_kinds().
/// Errors: invalid_argument for an unknown name.
Result<uint32_t> parse_faults(const std::string& text);

/// The bit of one of them.
uint32_t fault_bit(std::string_view name);

/// Flip one bit on the disk of a node that is down.
void flip_state(SimFs& fs, Random& random);
void flip_last_group(SimFs& fs, Random& random);

/// Breaks machines, disks and links as the world's seed decides, until told to stop. Each fault lasts for a while, and
/// any number may overlap.
class Nemesis {
 public:
  Nemesis(SimWorld& world, SimCluster& cluster, uint32_t kinds);
  void start();
  /// Adds no new faults, repairs everything that is broken at once, and starts the nodes that are down.
  void heal();
  /// By how long a fault outlasts heal().
  Duration lingers() const { return clock_steps_.left(); }
  /// Whether no file is damaged and no disk is slow any more. `why`: which one is.
  bool repaired(std::string& why);
  /// Whether the faults may have left the partition without a replica that is known to be complete.
  bool has_damaged(const TopicPartition& tp) const { return damaged_.contains(tp); }
  const std::map<std::string, int>& counts() const { return counts_; }

 private:
  void next();
  void strike();
  bool on(const char* kind) const { return kinds_ & fault_bit(kind); }
  void later(Duration in, std::function<void()> task);
  Duration some(Duration from, Duration to);
  int any_node();
  uint32_t address(int i) { return cluster_.machine(i).index(); }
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
  /// Whether all nodes run, and nothing is left of earlier damage.
  bool may_damage();
  /// Deletes the directory of a replica, or only its newest segment, under the running node.
  void remove_files(int i);
  /// Follows that loss until the replica is whole again. Restarts its node if that goes offline, or if the replica
  /// stays the only one in sync.
  void watch_loss(int i, TopicPartition tp, int seconds_alone);
  /// Whether every acknowledged record has a second copy, and no log is in doubt. Precondition: all nodes run.
  bool fully_replicated();
  void flip(int i);
  /// Until `until`, cuts off each new leader of the quorum soon after its election.
  void hunt(MonoTime until);
  void power_again(int i, int times);
  /// Kills a node and removes a file of its metadata log, unless a node is down or still lacks lost records.
  void lose_metadata(int i);

  SimWorld& world_;
  SimCluster& cluster_;
  const uint32_t kinds_;
  bool healed_ = false;
  ClockSteps clock_steps_{world_, cluster_};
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
  std::set<TopicPartition> damaged_;
  bool files_removed_ = false;  // and not copied yet
  LeaderEpoch hunted_ = kNoLeaderEpoch;
  std::map<std::string, int> counts_;
};

}  // namespace weir::sim
