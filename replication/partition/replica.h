#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/io/runtime.h"
#include "log/change_order.h"
#include "replication/partition/fetch_credit.h"
#include "replication/partition/follower.h"
#include "replication/partition/isr.h"
#include "replication/partition/leader.h"
#include "replication/partition/partition.h"
#include "replication/partition/produce_waits.h"
#include "replication/partition/replica_manager.h"
#include "replication/partition/tier_source.h"

namespace weir::replication {

class Replica;

/// What all replicas of a shard share. Owned by the replica manager, outlives them.
struct ReplicaEnv {
  io::Runtime& runtime;
  IsrChanger& isr_changer;
  BrokerId self = kNoBroker;
  Duration lag_max{0};
  BrokerEpoch self_epoch = -1;
  bool disk_stuck = false;
  /// Called when a follower's log has more durable records, or a later durable log start.
  std::function<void(Replica&)> on_follower_durable;
  /// Called when a read found damaged records of this replica on this disk.
  std::function<void(Replica&)> on_damaged;
  /// Called when records from a leader have arrived.
  std::function<void(BrokerId)> on_records = [](BrokerId) {};
  bool has_controller = true;  // this node knows the current controller, as far as it can tell
  Throttle leader_throttle{}, follower_throttle{};
  std::vector<RecordLoss> losses{};  // until they are taken
  log::ChangeOrder<Replica> changes{};
  bool frozen = false;
  FetchBudget fetch_budget{};
  LeadTier lead_tier{};
};

/// This node's replica of one partition: its log, driven by IsrState and ProduceWaits on the leader and by
/// FollowerState on a follower.
class Replica final : public Partition, public std::enable_shared_from_this<Replica>, private log::LogListener {
 public:
  Replica(ReplicaEnv& env, log::PartitionLog& log);
  ~Replica() override;

  // --- roles, as set by the metadata
  void lead(const PartitionImage& partition, const MetadataImage& image);
  void follow(const PartitionImage& partition);
  /// No leader is known, or this node has no part in it any more: pending produces fail with not_leader_or_follower.
  void stand_by(const PartitionImage& partition);
  void brokers_seen(const MetadataImage& image);
  /// Returns true if the follower is therefore proposed to leave the ISR.
  bool follower_silent(BrokerId follower, bool silent);
  void set_min_insync_replicas(int32_t n);
  /// Takes the settings that are not the log's.
  void configure(const TopicSettings& settings);
  /// See ReplicaManager::set_disk_stuck.
  void disk_stuck_changed();
  /// Call when ReplicaEnv::has_controller has changed, on which high_watermark_known() depends.
  void controller_changed() {
    if (isr_) on_changed();
  }
  /// The regular ISR check. Only a replica that has changed needs it: one that waits for time to pass counts as such.
  void tick();
  /// Its log is about to be removed and must not be touched any more. Watchers are notified.
  void retire();
  /// The shard is shutting down: like retire(), but watchers are not notified.
  void detach();

  // --- the tier
  /// Takes the metadata's record; null if there is none.
  void set_tier(TierPtr tier);
  /// Call it before lead(), and again after each pause that it returns. A log that is shorter than the tier, or differs
  /// from it, is set aside and restarted at the tier's end.
  std::optional<Duration> yield_to_tier();
  /// For the leader: deletes the local records below the partition's start.
  Status apply_start();
  /// The highest start that DeleteRecords has asked of this leader.
  Offset asked_start() const { return asked_start_; }
  const TierSettings& tier_settings() const { return tier_settings_; }
  /// Calls the watchers at the end of the turn.
  void notify();

  // --- the follower's side, for the fetcher
  struct FetchPosition {
    Offset from = 0;  // durable, and the end of the log when `ready`
    LeaderEpoch last_epoch = kNoLeaderEpoch;
    Offset log_start = 0;  // durable
    bool ready = false;    // nothing is being written
  };
  FetchPosition fetch_position() const;
  /// Applies the leader's response to the fetch at `said.asked_from`. Returns how long to pause before the next one.
  std::optional<Duration> leader_said(const LeaderSaid& said, Buffer records);
  /// The leader's response had no records, only a high watermark.
  void leader_committed(Offset high_watermark);
  /// The throttle that applies to its fetches now; null if none does.
  Throttle* follower_throttle() const;
  /// Whether the metadata has this replica in the ISR.
  bool in_sync() const { return std::ranges::count(isr_seen_, env_.self) > 0; }
  bool follows() const { return role_ == Role::follower; }
  bool damaged() const { return log_ != nullptr && log_->damaged(); }
  bool files_removed() const { return log_ != nullptr && log_->files_removed(); }
  bool transactions_suspect() const { return log_ != nullptr && log_->transactions_suspect(); }
  /// The log end, or the offset to which the leader wants the log truncated if damage prevents that.
  Offset valid_end() const;
  /// Empties the damaged log, so that it is copied from the leader. Precondition: this is a follower outside the ISR,
  /// so that nobody relies on what it held.
  Status start_again();
  void note_loss(RecordLoss::Cause cause, int64_t occasion, log::OffsetSpan offsets = {});

  // --- Partition
  const TopicPartition& tp() const override { return tp_; }
  const Uuid& topic_id() const override { return topic_id_; }
  log::PartitionLog& log() override { return *log_; }
  const log::PartitionLog& log() const { return *log_; }
  bool leads() const override { return role_ == Role::leader; }
  const std::string& copy_mark() const override { return copy_mark_; }
  LeaderEpoch leader_epoch() const override { return leader_epoch_; }
  BrokerId leader() const override { return leader_; }
  Offset high_watermark() const override { return high_watermark_; }
  bool high_watermark_known() const override;
  Offset last_stable_offset() const override;
  Offset log_start_offset() const override;
  Offset local_start_offset() const override { return log_ ? log_->log_start_offset() : 0; }
  const TierPtr& tier() const override { return tier_; }
  bool may_have_tier() const override { return tier_ || tier_settings_.is_wanted; }
  bool awaits_uploads() const override { return source_ && source_->awaits_uploads(); }
  Offset log_end_offset() const override { return log_ ? log_->log_end_offset() : 0; }
  Offset replicated_offset() const override { return isr_ ? isr_->replicated_offset() : leaders_replicated_offset_; }
  PartitionView view(MonoTime now) const override;
  ErrorCode check_leader_epoch(LeaderEpoch epoch, bool must_lead) const override;
  void produce(Buffer batches, int16_t acks, Duration timeout, log::PartitionLog::Origin origin,
               std::function<void(Result<ProduceOutcome>)> done) override;
  void when_written(int16_t acks, std::function<void()> done) override;
  bool outruns_followers() const override { return isr_ && isr_->outruns_followers(env_.runtime.now()); }
  Offset readable_end(Isolation isolation) const override;
  void read(Offset from, size_t max_bytes, bool at_least_one, Isolation isolation,
            std::function<void(Result<log::ReadResult>)> done, std::optional<Lifetime::Watch> reader = {}) override;
  void read(const log::ReadRequest& request, bool with_aborted,
            std::function<void(Result<log::ReadResult>)> done) override;
  bool prepare_read(Offset from, const std::optional<Lifetime::Watch>& reader = {}) override;
  void offset_for_timestamp(WallMillis timestamp, Offset up_to, TierSource::TimeDone done,
                            std::optional<Lifetime::Watch> reader = {}) override;
  void offset_of_max_timestamp(TierSource::TimeDone done, std::optional<Lifetime::Watch> reader = {}) override;
  ErrorCode read_error(ErrorCode code) const override;
  void delete_records(Offset to, Duration timeout, std::function<void(Result<Offset>)> done) override;
  Status follower_fetched(BrokerId follower, BrokerEpoch broker_epoch, Offset from, Offset log_start) override;
  bool waits_for(BrokerId follower) const override { return isr_ && isr_->waits_for(follower, env_.runtime.now()); }
  Throttle* leader_throttle(BrokerId follower) const override;
  void add_bytes_out(uint64_t bytes) override;
  uint64_t bytes_out() const override { return bytes_out_; }
  void note_fetch(const FetchPositions::Consumer& consumer, Offset from) override;
  const FetchPositions& fetch_positions() const override { return fetch_positions_; }
  log::Removal deleted() const override { return deleted_; }
  log::Removal expired() const override;
  void note_missed(Offset from) override;
  const std::vector<log::OffsetSpan>& missed() const override { return missed_; }
  void watch(PartitionWatcher& watcher) override;
  void unwatch(PartitionWatcher& watcher) override;

  PartitionEpoch partition_epoch() const { return isr_ ? isr_->partition_epoch() : partition_epoch_; }

 private:
  enum class Role : uint8_t { none, leader, follower };
  struct Pending {
    ProduceOutcome outcome;
    std::function<void(Result<ProduceOutcome>)> done;
  };
  using Produces = ProduceWaits<Pending>;
  using Deletions = ProduceWaits<std::function<void(Result<Offset>)>>;

  void on_durable(Offset durable) override;
  void on_changed() override;
  void on_log_start_durable() override;
  void on_storage_failed(const Error& error) override;
  void on_damaged(const Error& error) override;
  bool is_only_copy() const override;
  /// Otherwise a follower's clock or settings could erase records that the others keep, once that follower leads.
  /// With a tier, retention is the business of replication/tier.
  bool applies_retention() const override { return role_ == Role::leader && !tier_; }
  bool expects_repair() const override { return !is_only_copy() && !damage_is_loss_; }

  /// Whether clients are told to look for another leader.
  bool sends_away() const { return storage_failed_ || (env_.disk_stuck && isr_seen_.size() > 1); }
  /// Whether the log has records from `from` on that may have been acknowledged, although the leader lacks them.
  bool may_be_last_copy(Offset from, bool diverges) const;
  void open_tier(bool is_new);
  void close_tier();
  void settle_era();
  void own_progress();
  void carry_out(IsrEffects& effects);
  void send_proposal(std::vector<IsrMember> members);
  void finish(const std::vector<Produces::Done>& done);
  void finish_deletions(const std::vector<Deletions::Done>& done);
  /// The lowest durable log start among the ISR members, or the tier's start if that is lower.
  Offset deleted_below() const;
  void set_role(Role role, const PartitionImage& partition);
  void set_high_watermark(Offset hw);
  void notify_now();
  void arm();
  void woke();

  ReplicaEnv& env_;
  const TopicPartition tp_;
  const Uuid topic_id_;
  log::PartitionLog* log_;  // null once retired
  Role role_ = Role::none;
  BrokerId leader_ = kNoBroker;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;
  PartitionEpoch partition_epoch_ = -1;
  LeaderEpoch unclean_epoch_ = 0;
  std::vector<BrokerId> isr_seen_;
  Offset high_watermark_;
  Offset leaders_replicated_offset_ = 0;  // as last said in this epoch
  int32_t min_insync_replicas_ = 1;
  bool leader_throttled_ = false, follower_throttled_ = false;
  std::string copy_mark_;
  bool era_unsettled_ = false;  // end_earlier_eras() has failed
  bool storage_failed_ = false;
  bool damage_is_loss_ = false;              // no replica has some of the records that are damaged here
  std::optional<log::EpochEnd> failed_cut_;  // the leader epoch, and where the last response asked for a truncation
  int32_t damages_ = 0;
  uint64_t bytes_out_ = 0;
  FetchPositions fetch_positions_;
  log::ChangeOrder<Replica>::Place last_change_{this};
  std::optional<IsrState> isr_;  // leader
  Produces waits_;
  Deletions deletions_;                             // here the "high watermark" is deleted_below()
  std::map<BrokerId, Offset> follower_log_starts_;  // as reported in this epoch
  Offset asked_start_ = 0;
  log::Removal deleted_, expired_;  // the log knows what has expired without a tier
  std::vector<log::OffsetSpan> missed_;
  FollowerState following_;
  io::Timer timer_;
  std::vector<PartitionWatcher*> watchers_;
  bool notify_scheduled_ = false;
  bool notifying_ = false;
  TierSettings tier_settings_;
  TierPtr tier_;
  std::unique_ptr<TierSource> source_;  // while it leads a tier
};

}  // namespace weir::replication
