#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "log/log_set.h"
#include "replication/partition/replica.h"
#include "replication/transport.h"

namespace weir::replication {

/// Repairs the damaged replicas of a shard, one step at a time. A damaged segment is completed with records from any
/// other replica (LogSet::repair), while the replica keeps its role. Where that is impossible, the replica leaves the
/// ISR and copies the whole partition, but only after it has seen that the leader's copy can be read.
class Mender {
 public:
  struct Hooks {
    /// The partition as the metadata has it; null while this node has no roles.
    std::function<const PartitionImage*(const TopicPartition&)> partition;
    /// The replica's log was emptied, and must be fetched from its start.
    std::function<void(Replica&)> emptied;
  };
  Mender(const ReplicaEnv& env, log::LogSet& logs, Transport& transport, Hooks hooks);

  /// The replica is damaged. Does nothing if that is known.
  void add(Replica& replica);
  /// Call it after each change of the metadata.
  void step();

 private:
  struct Case {
    std::shared_ptr<Replica> replica;
    MonoTime due{INT64_MIN};  // of the next step, unless the leader epoch is no longer `epoch`
    LeaderEpoch epoch = kNoLeaderEpoch;
    bool busy = false;
    std::optional<Offset> missing;       // no replica provided it: another repair is pointless until one does
    BrokerId source = kNoBroker;         // that has last provided records
    bool copy_all = false;               // the segment cannot be repaired, or what is missing is not committed
    BrokerId sound_leader = kNoBroker;   // whose copy could be read
    bool led = false, resigned = false;  // with its damage; and then became a follower
    MonoTime told_at{INT64_MIN / 2};     // when the last successful request to leave the ISR was sent
    bool reported = false;               // the log says that the repair is stuck
  };
  using CasePtr = std::shared_ptr<Case>;

  /// Wraps a callback, so that it only runs if this object still exists.
  template <class Fn>
  auto if_alive(Fn fn);
  /// Ends the current step of the case. The next begins after `pause`.
  void end_step(Case& c, Duration pause);
  void repair(const CasePtr& c, const PartitionImage& partition);
  void repair_ended(Case& c, const log::RepairResult& result);
  /// Asks the nodes in turn until one provides batches.
  void fetch_any(const CasePtr& c, std::vector<BrokerId> nodes, Offset from, std::function<void(Buffer)> done);
  /// Committed batches from `from` on; none if the node has no more.
  void fetch(const Replica& replica, BrokerId node, Offset from, std::function<void(Result<Buffer>)> done);
  void copy_all(const CasePtr& c, const PartitionImage& partition);
  void postpone_copy(Case& c, Duration pause);
  /// Reads the leader's records in [from, end), and drops them.
  void check_leader(const CasePtr& c, BrokerId leader, Offset from, Offset end);
  void leave_isr(const CasePtr& c);
  void report_stuck(Case& c, const std::string& why, const std::string& advice);

  const ReplicaEnv& env_;
  log::LogSet& logs_;
  Transport& transport_;
  const Hooks hooks_;
  std::map<TopicPartition, CasePtr> cases_;
  bool repairing_ = false;  // one segment at a time, as each needs room for a copy
  io::Timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace weir::replication
