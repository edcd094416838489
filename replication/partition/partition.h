#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/io/runtime.h"
#include "log/partition_log.h"
#include "replication/metadata/image.h"
#include "replication/partition/fetch_positions.h"
#include "replication/partition/throttle.h"

namespace weir::replication {

/// The replica id of a fetch that any replica answers, up to its high watermark (Kafka: DEBUGGING_CONSUMER_ID).
inline constexpr BrokerId kDebuggingReplicaId = -2;

/// As a fetch's max_bytes: not even the first batch is returned. For a consumer that is over its quota, and a follower
/// that has no room.
inline constexpr int32_t kFetchNoRecords = INT32_MIN;

/// Waits for a partition to change: a long poll, a pending acks=all produce. Embedded in its owner; stops watching when
/// destroyed.
class PartitionWatcher {
 public:
  virtual ~PartitionWatcher();
  /// The high watermark, the log end, the ISR or the leadership changed. Called on the shard's thread, never from
  /// within a call into the partition. May call unwatch().
  virtual void on_partition_moved() = 0;
  bool watching() const { return watched_ != nullptr; }

 private:
  friend class Partition;
  class Partition* watched_ = nullptr;
  size_t slot_ = 0;  // its index in the partition's list
};

struct ReplicaState {
  BrokerId broker = kNoBroker;
  Offset durable_end = kNoOffset;  // -1: no fetch yet
  bool in_sync = false;
  Duration caught_up_ago{0};
  Offset local_start = 0;  // as a follower has reported it
};

/// The state of one partition on this node, for the dashboard and metrics.
struct PartitionView {
  TopicPartition tp;
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::vector<BrokerId> isr;
  bool leads = false;
  bool damaged = false;  // a read found damaged records here that have not been copied from another replica yet
  int32_t damages = 0;   // how often that has happened since the start
  Offset log_start = 0, high_watermark = 0, last_stable = 0, durable = 0, log_end = 0;
  std::vector<ReplicaState> replicas;  // as known to the leader; empty elsewhere
};

/// Isolation of a read.
enum class Isolation : uint8_t { read_uncommitted, read_committed, log_end /* followers */ };

struct ProduceOutcome {
  Offset base_offset = kNoOffset;
  WallMillis log_append_time = -1;
  Offset log_start_offset = 0;
};

/// One partition on this node: its log, and its role as leader or follower by the current metadata. Lives on the
/// shard's thread. The rules (ISR, high watermark, truncation by epoch) are state machines without I/O in isr.h,
/// leader.h and follower.h; this class carries out their effects.
class Partition {
 public:
  virtual ~Partition() = default;

  virtual const TopicPartition& tp() const = 0;
  virtual const Uuid& topic_id() const = 0;
  virtual log::PartitionLog& log() = 0;
  virtual bool leads() const = 0;
  /// The topic's mark if it is a copy (copy.h), otherwise empty. produce() then fails with policy_violation.
  virtual const std::string& copy_mark() const = 0;
  virtual LeaderEpoch leader_epoch() const = 0;
  virtual BrokerId leader() const = 0;
  virtual Offset high_watermark() const = 0;
  /// False on a new leader until its high watermark has reached the start of its epoch: more may be committed than
  /// high_watermark() says, so it must not be reported as the end of the partition yet (KIP-207).
  virtual bool high_watermark_known() const = 0;
  /// min(high watermark, first unstable offset).
  virtual Offset last_stable_offset() const = 0;
  /// Where the partition starts for its clients. With a tier, that is the tier's start.
  virtual Offset log_start_offset() const = 0;
  /// Where this replica's log starts. Followers and repairs go by this one. Only the leader reads the records below it.
  virtual Offset local_start_offset() const = 0;
  /// Null if the partition has none.
  virtual const TierPtr& tier() const = 0;
  /// Whether it has a tier, or its leader may have one that this node has not heard of yet.
  virtual bool may_have_tier() const = 0;
  /// Whether so much waits for its upload that a restore should pause.
  virtual bool awaits_uploads() const = 0;
  virtual Offset log_end_offset() const = 0;
  /// See log::LogListener. A follower has it from its leader.
  virtual Offset replicated_offset() const = 0;
  virtual PartitionView view(MonoTime now) const = 0;

  /// Returns none, not_leader_or_follower, fenced_leader_epoch (the request's epoch is older), unknown_leader_epoch
  /// (newer) or kafka_storage_error. An `epoch` of -1 is not checked (KIP-320).
  virtual ErrorCode check_leader_epoch(LeaderEpoch epoch, bool must_lead) const = 0;

  /// Appends as leader and calls `done` once: at once for acks=0, when the batch is on this node's disk for acks=1,
  /// when it is committed for acks=-1. Errors besides the log's: not_leader_or_follower, not_enough_replicas (too few
  /// in sync), not_enough_replicas_after_append, kafka_storage_error, request_timed_out.
  virtual void produce(Buffer batches, int16_t acks, Duration timeout, log::PartitionLog::Origin origin,
                       std::function<void(Result<ProduceOutcome>)> done) = 0;
  /// Calls `done` once all that the log has now would be acknowledged with `acks` (1 or -1), or never will be.
  virtual void when_written(int16_t acks, std::function<void()> done) = 0;
  /// See IsrState::outruns_followers().
  virtual bool outruns_followers() const = 0;

  /// The offset up to which a reader with that isolation may see.
  virtual Offset readable_end(Isolation isolation) const = 0;
  /// Reads up to there. For `reader`, see log::ReadRequest. With read_committed, the result has the aborted
  /// transactions.
  virtual void read(Offset from, size_t max_bytes, bool at_least_one, Isolation isolation,
                    std::function<void(Result<log::ReadResult>)> done, std::optional<Lifetime::Watch> reader = {}) = 0;

  /// Reads from the log or from the tier, never from both. Errors: those of the log; kafka_storage_error if the store
  /// fails or lacks the records.
  virtual void read(const log::ReadRequest& request, bool with_aborted,
                    std::function<void(Result<log::ReadResult>)> done) = 0;
  /// Whether a read at `from` would not have to wait for the store. Otherwise the records are fetched, and the watchers
  /// are called when it is worth asking again.
  virtual bool prepare_read(Offset from, const std::optional<Lifetime::Watch>& reader = {}) = 0;
  /// As in the log, but these two include the tier.
  virtual void offset_for_timestamp(WallMillis timestamp, Offset up_to,
                                    std::function<void(Result<log::TimestampOffset>)> done,
                                    std::optional<Lifetime::Watch> reader = {}) = 0;
  virtual void offset_of_max_timestamp(std::function<void(Result<log::TimestampOffset>)> done,
                                       std::optional<Lifetime::Watch> reader = {}) = 0;

  /// The error that a client gets for a read that failed with `code`. Damage on this disk becomes a retriable error if
  /// another replica is in sync, because the records will be fetched from it.
  virtual ErrorCode read_error(ErrorCode code) const { return code; }

  /// Deletes all records below `to` (DeleteRecords, KIP-107). Calls `done` once with the new log start, when every ISR
  /// member has it on disk and none can bring the records back. Errors: offset_out_of_range above the high watermark,
  /// not_leader_or_follower, kafka_storage_error, request_timed_out.
  virtual void delete_records(Offset to, Duration timeout, std::function<void(Result<Offset>)> done) = 0;

  /// A follower fetched: `from` is its durable end, `log_start` its durable log start. May advance the high watermark
  /// and expand the ISR. `broker_epoch` is -1 if unknown. Errors: not_leader_or_follower, also for a non-replica or an
  /// earlier broker epoch; offset_out_of_range above the log end, or if the follower has to start again because it may
  /// have missed tombstones or markers (log/format.md §10).
  virtual Status follower_fetched(BrokerId follower, BrokerEpoch broker_epoch, Offset from, Offset log_start) = 0;
  /// Whether the high watermark waits for this follower: it is in sync, or about to join the ISR.
  virtual bool waits_for(BrokerId follower) const = 0;
  /// The throttle that applies to what this follower fetches now; null if none does.
  virtual Throttle* leader_throttle(BrokerId follower) const = 0;

  virtual void watch(PartitionWatcher& watcher) = 0;
  virtual void unwatch(PartitionWatcher& watcher) = 0;

  /// Counts the record bytes sent to consumers from here.
  virtual void add_bytes_out(uint64_t bytes) = 0;
  virtual uint64_t bytes_out() const = 0;
  /// A consumer asks for the records from this offset on.
  virtual void note_fetch(const FetchPositions::Consumer& consumer, Offset from) = 0;
  virtual const FetchPositions& fetch_positions() const = 0;

  /// What DeleteRecords has removed through this process, and what retention has.
  virtual log::Removal deleted() const = 0;
  virtual log::Removal expired() const = 0;
  /// A consumer wanted to continue at `from`, which is below the log start.
  virtual void note_missed(Offset from) = 0;
  /// The latest of those, each up to the log start at that time.
  virtual const std::vector<log::OffsetSpan>& missed() const = 0;

 protected:
  static class Partition*& watched_by(PartitionWatcher& w) { return w.watched_; }
  static size_t& slot_of(PartitionWatcher& w) { return w.slot_; }
};

inline PartitionWatcher::~PartitionWatcher() {
  if (watched_) watched_->unwatch(*this);
}

}  // namespace weir::replication
