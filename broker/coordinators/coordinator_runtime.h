#pragma once
#include <algorithm>
#include <functional>
#include <memory>

#include "base/util/lifetime.h"
#include "broker/context/services.h"
#include "broker/coordinators/coordinator_record.h"
#include "replication/decider/decider_runtime.h"

namespace weir::broker {

/// One partition of an internal topic while this node leads it. A subclass holds the state that the records describe.
///
/// The runtime first replays the log, up to the end that it had at the election, once all of that is committed. From
/// then on it is the only writer: append() writes records and replays them at once, so the next decision sees them, and
/// at_commit() holds back a response until everything that it may depend on is committed. When leadership ends, the
/// whole state is dropped, so nothing is ever rolled back. Lives on the shard's thread, in a shared_ptr.
/// Kafka: CoordinatorRuntime in coordinator-common.
class CoordinatorRuntime : public std::enable_shared_from_this<CoordinatorRuntime>,
                           private replication::PartitionWatcher,
                           private replication::DeciderLog<CoordinatorRecord> {
 public:
  using Done = std::function<void(ErrorCode)>;

  /// If clients write to the log as well, it counts as loaded at once, and the subclass calls read_on() as it needs.
  enum class Writers : uint8_t { coordinator, clients };
  CoordinatorRuntime(Services& node, replication::Partition& partition, Writers writers = Writers::coordinator);

  /// Begins to load.
  void start();
  /// Leadership has ended: whatever waits gets not_coordinator.
  void unload();
  /// Call it every second.
  void tick();

  /// Appends the records as one batch and replays them. They all belong to the same transaction, or to none. After an
  /// error nothing has changed. Errors: not_coordinator, coordinator_not_available, invalid_commit_offset_size, and for
  /// a transaction those of the producer state.
  ErrorCode write(const CoordinatorRecords& records);
  /// Calls `done` once everything written so far is committed. Errors: not_coordinator; coordinator_not_available after
  /// offsets.commit.timeout.ms, in which case the records may still be committed.
  void at_commit(Done done);
  /// write(), then at_commit().
  void commit(const CoordinatorRecords& records, Done done);
  /// Runs `task` once everything written so far is committed, however long that takes; never if leadership ends first.
  void when_committed(std::function<void()> task);
  /// Calls `done` with none once it is certain that nobody else led the partition at the time of the call: a node that
  /// was paused or cut off may have been replaced without noticing. It asks the other in-sync replicas, since a
  /// successor would be one of them. Only if one of them does not confirm it, it commits `no_op`, a record that changes
  /// nothing: that either succeeds, or gets a silent replica out of the ISR. Errors: those of commit().
  void confirm(const CoordinatorRecord& no_op, Done done);
  /// Whether records that all in-sync replicas have are not committed, because those are too few. at_commit() would
  /// then wait until a replica returns. Precondition: loaded().
  bool stalled() const;
  /// Precondition of both: loaded().
  Offset high_watermark() const { return partition_->high_watermark(); }
  Offset log_end_offset() const { return partition_->log_end_offset(); }

  bool loaded() const { return phase_ == Phase::loaded; }
  /// How far the load has come.
  Offset load_offset() const { return next_offset_; }
  Services& node() const { return node_; }
  /// The partition's leader epoch. Precondition: loaded().
  LeaderEpoch coordinator_epoch() const { return partition_->leader_epoch(); }

  /// The only function that changes the state, whether the record comes from the log or from write().
  virtual void replay(const CoordinatorRecord& record) = 0;

 protected:
  /// Hands the records of the log to replay(). A subclass whose log has other records takes the batches instead.
  virtual void replay_batches(const Buffer& batches);
  /// Replays about `bytes` more of the log below `end`, committed or not; at_commit() waits for these records, too.
  /// Calls `done` in a later turn, or at once with an error of the log, but never after unload(). One at a time.
  void read_on(Offset end, size_t bytes, std::function<void(Status)> done);
  /// The first offset in the log that has not been read.
  Offset next_offset() const { return std::max(next_offset_, partition_->log_start_offset()); }
  /// Precondition: the partition has not been unloaded.
  replication::Partition& partition() const { return *partition_; }
  virtual void on_loaded() {}
  virtual void on_timer() {}
  virtual void on_unloaded() {}

  /// Wraps a callback so that it does nothing once the partition is unloaded. It keeps this object during the call,
  /// which may end the leadership.
  template <class F>
  auto guard(F f) {
    return lifetime_.guard([this, f = std::move(f)](auto&&... args) mutable {
      if (const auto self = weak_from_this().lock()) f(std::forward<decltype(args)>(args)...);
    });
  }

 private:
  enum class Phase : uint8_t { waiting, loading, loaded, unloaded };

  void on_partition_moved() override;
  Result<Offset> append(const CoordinatorRecords& records) override;
  void load();
  void send_confirmation(const CoordinatorRecord& no_op);

  Services& node_;
  replication::Partition* partition_;  // null once unloaded
  replication::DeciderRuntime<CoordinatorRuntime, CoordinatorRecord> decider_{*this, *this};
  Phase phase_ = Phase::waiting;
  Offset next_offset_ = 0, load_end_;
  bool load_failed_ = false;  // logged already
  std::vector<Done> to_confirm_;
  Lifetime lifetime_;  // ends at unload()
};

}  // namespace weir::broker
