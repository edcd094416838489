#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/views/problems.h"
#include "broker/coordinators/share/share_partition.h"
#include "broker/coordinators/share_state/share_coordinator.h"

namespace weir::broker {

/// A share-partition on the leader of its partition. Drives a SharePartition: loads its state from the share
/// coordinator, reads the log for it, and stores what members acknowledge. It serves one leader epoch. After any
/// failure it is replaced by a new one, which has lost the locks and nothing else. Lives on the shard's thread, for as
/// long as a session, a write or a dead letter holds it.
class LedShare : public std::enable_shared_from_this<LedShare>, private replication::PartitionWatcher {
 public:
  using Done = std::function<void(ErrorCode)>;
  struct Acquired {
    BufferChain batches;
    std::vector<AcquiredRange> ranges;
    Offset end_offset = 0;  // of the last batch
  };

  LedShare(Services& node, ShareKey key, replication::Partition& partition);
  void start();
  /// Delivers nothing until the coordinator has confirmed that the offsets were not reset or deleted, and fails
  /// otherwise. That happens while the group is empty, so call it when a member begins to fetch.
  void verify();

  /// Picks up changes of the group's configs. Cheap if the metadata has not changed.
  void read_config();

  /// Why it serves no more: unknown_topic_id, or not_leader_or_follower for every other reason.
  ErrorCode failure() const { return failure_; }
  /// It has failed because no member of the group is known to subscribe to the topic.
  bool refused() const { return refused_; }
  /// Whether acquire() is worth a try.
  bool has_records() const;
  /// Where acquire() would begin. Precondition: has_records().
  Offset next_offset() const { return *state_->next_offset(); }
  /// Calls `wake` once, in a later call stack, when has_records() or failure() may have changed, unless `owner` is
  /// gone.
  void wait(std::weak_ptr<void> owner, std::function<void()> wake);

  /// Precondition: has_records(). The result is empty if others were faster, or the log had only markers there.
  void acquire(SharePartition::Claim claim, size_t bytes_max, std::function<void(Result<Acquired>)> done);
  /// Calls `done` when the acknowledgements are stored. Errors: see SharePartition::acknowledge() and failure().
  void acknowledge(const std::string& member, std::span<const AcknowledgementBatch> batches, Done done);
  void release_all(const std::string& member);
  /// How many records wait for their dead letters.
  int64_t archiving() const { return state_ && failure_ == ErrorCode::none ? state_->archiving() : 0; }
  /// What keeps dead letters from being written, or would if there were any.
  std::optional<service::Finding> letter_problem() const;
  /// Call it every second.
  void tick();
  void check_invariants() const {
    if (state_) state_->check_invariants();
  }

 private:
  void on_partition_moved() override;
  replication::Partition* partition() const;
  /// Goes on to load() if a member of the group subscribes to the topic. Otherwise any client could leave a start
  /// offset behind, which a later group of that name would inherit.
  void check_group();
  void load();
  void find_start();
  void begin(RecordRanges records, bool is_new);
  Acquired take(const SharePartition::Claim& claim, Offset from, const log::ReadResult& read);
  /// Call after locks were taken or renewed.
  void watch_locks();
  void expire_locks();
  void store(Done done = nullptr);
  void write();
  /// Precondition: their records are stored as archiving, so no leader delivers them again.
  void send_letters(const std::vector<DeadLetter>& letters);
  void fail(ErrorCode code);
  void wake();

  Services& node_;
  const ShareKey key_;
  const LeaderEpoch leader_epoch_;
  int32_t state_epoch_ = 0;
  int verifications_ = 0;                // in flight
  std::optional<SharePartition> state_;  // none while it is loading
  config::GroupConfig config_;
  std::optional<Offset> config_read_at_;  // offset of the metadata
  ErrorCode failure_ = ErrorCode::none;
  bool needs_start_ = false, writing_ = false, dirty_ = false, refused_ = false;
  bool sending_letters_ = false;
  std::string letter_error_;  // of the last attempt
  MonoTime letters_failing_since_{};
  io::Timer lock_timer_{[this] { expire_locks(); }};  // due no later than the next lock
  std::vector<Done> to_store_;
  std::vector<std::pair<std::weak_ptr<void>, std::function<void()>>> waiting_;
};

}  // namespace weir::broker
