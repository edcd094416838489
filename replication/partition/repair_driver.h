#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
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
  /// What the other replicas have said about records that none has provided. The weakest answer counts.
  enum class Verdict : uint8_t {
    open,        // one may still have them
    unreadable,  // their disks fail, perhaps only for now
    damaged,
  };
  /// Committed records that no replica can read.
  struct Hole {
    log::OffsetSpan offsets;
    Verdict verdict;
  };
  struct Repair {
    std::shared_ptr<Replica> replica;
    RepairState state = {};
    BrokerId source = kNoBroker;           // the last node to provide records
    bool reported = false;                 // the log already says that the repair is stuck
    std::map<Offset, Verdict> verdicts{};  // since the last rewrite began
    std::set<Offset> judged{};             // a rewrite has ended there although no verdict was open
    std::vector<Hole> holes{};             // not reported as a loss yet
    MonoTime rewritten_at{0};
    BrokerId checking = kNoBroker;  // the leader whose check waits for its high watermark
    log::OffsetSpan unchecked{};
  };
  using RepairPtr = std::shared_ptr<Repair>;

  template <class Event>
  void deliver(Repair& r, const Event& event);
  void carry_out(const RepairPtr& r, RepairState::Action action, const PartitionImage& partition);
  void rewrite(const RepairPtr& r, const std::vector<BrokerId>& nodes);
  void probe(const RepairPtr& r, const std::vector<BrokerId>& nodes);
  void report(Repair& r, const log::RepairResult& result);
  void report_stuck(Repair& r, const std::string& why, const std::string& advice);
  /// Reads the leader's records at the unchecked offsets, and drops them.
  void check_leader(const RepairPtr& r, BrokerId leader);
  void leave_isr(const RepairPtr& r);
  void note_losses(Repair& r);
  void empty(Repair& r);
  /// Asks the nodes in turn until one provides batches.
  void fetch_any(const RepairPtr& r, std::vector<BrokerId> nodes, Offset from, std::function<void(Buffer)> done,
                 Verdict so_far = Verdict::damaged);
  /// Committed batches from `from` on; none if the node has no more. Errors: offset_not_available if the node does not
  /// know them to be committed.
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
