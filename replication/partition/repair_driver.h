#pragma once
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/util/lifetime.h"
#include "log/log_set.h"
#include "replication/partition/repair_state.h"
#include "replication/partition/replica.h"
#include "replication/transport.h"

namespace weir::replication {

/// Drives a RepairState for each damaged replica of a shard, and fetches the records that it needs.
class RepairDriver {
 public:
  struct Hooks {
    /// The partition according to the metadata; null while this node has no roles.
    std::function<const PartitionImage*(const TopicPartition&)> partition;
    /// The replica's log was emptied, and must be fetched from its start.
    std::function<void(Replica&)> emptied;
  };
  RepairDriver(const ReplicaEnv& env, log::LogSet& logs, Transport& transport, Hooks hooks);

  /// Starts to repair the replica, unless that is under way.
  void add(Replica& replica);
  /// Call it after each change of the metadata.
  void step();

 private:
  struct Repair {
    std::shared_ptr<Replica> replica;
    RepairState state = {};
    BrokerId source = kNoBroker;           // the last node to provide records
    bool reported = false;                 // the log already says that the repair is stuck
    bool all_damaged = false;              // in this rewrite, no replica has failed for another reason than its disk
    std::vector<log::OffsetSpan> holes{};  // committed records that no replica can read
  };
  using RepairPtr = std::shared_ptr<Repair>;

  template <class Event>
  void deliver(Repair& r, const Event& event);
  void carry_out(const RepairPtr& r, RepairState::Action action, const PartitionImage& partition);
  void rewrite(const RepairPtr& r, const std::vector<BrokerId>& nodes);
  void report(Repair& r, const log::RepairResult& result);
  void report_stuck(Repair& r, const std::string& why, const std::string& advice);
  /// Reads the leader's records in [from, end), and drops them.
  void check_leader(const RepairPtr& r, BrokerId leader, Offset from, Offset end);
  void leave_isr(const RepairPtr& r);
  void note_losses(Repair& r);
  void empty(Repair& r);
  /// Asks the nodes in turn until one provides batches.
  void fetch_any(const RepairPtr& r, std::vector<BrokerId> nodes, Offset from, std::function<void(Buffer)> done);
  /// Committed batches from `from` on; none if the node has no more.
  void fetch(const Replica& replica, BrokerId node, Offset from, std::function<void(Result<Buffer>)> done);

  const ReplicaEnv& env_;
  log::LogSet& logs_;
  Transport& transport_;
  const Hooks hooks_;
  std::map<TopicPartition, RepairPtr> repairs_;
  bool rewriting_ = false;  // one segment at a time, as each needs room for a copy
  io::Timer timer_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
