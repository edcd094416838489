#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/io/leeway.h"
#include "base/util/types.h"
#include "replication/metadata/image.h"

namespace weir::replication {

struct IsrOptions {
  BrokerId self = kNoBroker;
  Duration lag_max{30'000'000'000};       // replica.lag.time.max.ms
  Duration join_wait_max{1'000'000'000};  // how long the high watermark waits for a caught-up replica on its way into
                                          // the ISR
  int32_t min_insync_replicas = 1;
  const io::Leeway* leeway = &io::Leeway::none();
};

struct IsrMember {
  BrokerId id = kNoBroker;
  BrokerEpoch epoch = -1;
  bool operator==(const IsrMember&) const = default;
};

/// What a step asks its driver to do.
struct IsrEffects {
  bool high_watermark_moved = false;
  bool isr_changed = false;                       // the committed one
  std::optional<std::vector<IsrMember>> propose;  // send to the controller, with leader_epoch() and partition_epoch()
};

/// The leader's view of its followers for one leader epoch: which are in sync, and how far the partition is committed.
/// Pure: no I/O, no clock.
///
/// - The high watermark is the least *durable* offset over the maximal ISR (the committed ISR and what a pending change
///   would add: KIP-497). It also waits briefly for a caught-up replica that may join, so that the replica can join
///   under constant load. That replica must have caught up since it was put out. The high watermark never falls, and
///   it stands still while the committed ISR is smaller than min.insync.replicas (KIP-966, strict min ISR) or the
///   partition has eligible leader replicas. Those come from the controller, whose min.insync.replicas may be higher
///   than this node's.
/// - A member whose node is silent leaves as soon as records wait for it, unless that would break min.insync.replicas.
/// - A member leaves when it has not caught up with the log end for lag_max. A replica joins when its durable end has
///   reached the high watermark and the start of this leader epoch, and the controller would accept it (alive, same
///   broker epoch: KIP-903).
/// - One change is pending at a time. While its outcome is unknown it is sent again, never dropped.
class IsrState {
 public:
  /// A new leader's state: `log_end` is where its epoch starts, `high_watermark` what it knew as a follower.
  struct Start {
    PartitionImage image;
    Offset log_end = 0;
    Offset durable = 0;
    Offset high_watermark = 0;
  };
  struct OwnProgress {
    Offset log_end = 0;
    Offset durable = 0;
  };
  /// Precondition: `from` is at most the leader's log end and lies on the leader's history.
  struct FollowerFetched {
    BrokerId follower = kNoBroker;
    BrokerEpoch broker_epoch = -1;
    Offset from = 0;
    bool has_deleted = false;  // its log still starts below the leader's
  };
  /// What the metadata says about a broker.
  struct BrokerSeen {
    BrokerId id = kNoBroker;
    BrokerEpoch epoch = -1;
    bool may_join = false;  // registered, not fenced, not shutting down
  };
  /// The follower's node has stopped fetching from this one, or fetches again.
  struct FollowerSilent {
    BrokerId id = kNoBroker;
    bool silent = false;
  };
  struct Tick {};
  struct Answered {
    ErrorCode error = ErrorCode::none;
    PartitionImage image;
  };
  /// Newer metadata of the same leader epoch.
  struct ImageSeen {
    PartitionImage image;
  };

  IsrState(IsrOptions options, const Start& start, MonoTime now);

  void step(const OwnProgress& e, MonoTime now, IsrEffects& out);
  void step(const FollowerFetched& e, MonoTime now, IsrEffects& out);
  void step(const BrokerSeen& e, MonoTime now, IsrEffects& out);
  void step(const FollowerSilent& e, MonoTime now, IsrEffects& out);
  void step(const Tick& e, MonoTime now, IsrEffects& out);
  void step(const Answered& e, MonoTime now, IsrEffects& out);
  void step(const ImageSeen& e, MonoTime now, IsrEffects& out);
  void set_min_insync_replicas(int32_t n) { options_.min_insync_replicas = n; }
  void set_self_epoch(BrokerEpoch epoch) { self_epoch_ = epoch; }

  Offset high_watermark() const { return high_watermark_; }
  Offset epoch_start() const { return epoch_start_; }
  /// Whether it has reached the start of this epoch; until then, an earlier leader may have committed more.
  bool high_watermark_known() const { return high_watermark_ >= epoch_start_; }
  Offset log_end() const { return log_end_; }
  Offset durable() const { return durable_; }
  LeaderEpoch leader_epoch() const { return leader_epoch_; }
  PartitionEpoch partition_epoch() const { return partition_epoch_; }
  const std::vector<BrokerId>& isr() const { return isr_; }
  bool change_pending() const { return proposed_.has_value(); }
  bool is_replica(BrokerId id) const { return find(id) != nullptr; }
  bool under_min_isr() const;
  /// Whether a member has been behind for a while, although all copy more than a quarter as fast as the leader writes
  /// when nothing holds it back. Then it is the load that would put it out, and not a fault. That lasts for lag_max,
  /// unless a member stops copying: a leader that was let go at once would leave them behind again.
  bool outruns_followers(MonoTime now) const;
  /// Every replica has the committed records below this offset, whether it is in sync or not. 0 until all have fetched.
  Offset replicated_offset() const;
  /// Whether a fetch at `from` continues the follower's earlier ones in this epoch, which replicated_offset() counted.
  bool continues(BrokerId follower, Offset from) const;
  /// When the next Tick is due at the latest, in addition to the regular ones.
  std::optional<MonoTime> wake_at(MonoTime now) const;

  /// How things stood at a fetch. A follower that reaches `leader_end` was caught up at that time.
  struct Mark {
    MonoTime at;
    Offset leader_end = 0;
    Offset own_end = 0;
  };
  struct Follower {
    BrokerId id = kNoBroker;
    BrokerEpoch broker_epoch = -1;      // of its last fetch
    BrokerEpoch registered_epoch = -1;  // in the metadata
    bool may_join = false;
    bool silent = false;
    bool has_deleted = false;  // see FollowerFetched
    Offset durable_end = kNoOffset;
    std::optional<Mark> mark;
    MonoTime fetched_at{INT64_MIN / 2};
    MonoTime caught_up_at{INT64_MIN / 2};
    Offset caught_up_end = 0;                 // its own end at that time
    MonoTime put_out_at{INT64_MIN / 2};       // by a committed change
    MonoTime reached_mark_at{INT64_MIN / 2};  // when the last mark that it has reached was set
  };
  const std::vector<Follower>& followers() const { return followers_; }
  bool in_isr(BrokerId id) const;
  bool in_elr(BrokerId id) const;
  /// KIP-497: also true for one whose joining is proposed but not yet known to be committed.
  bool in_maximal_isr(BrokerId id) const;
  /// Whether the high watermark stays at or below that follower's durable offset.
  bool waits_for(BrokerId id, MonoTime now) const;
  /// Empty if all invariants hold, otherwise what is broken.
  std::string check_invariants() const;

 private:
  Follower* find(BrokerId id);
  const Follower* find(BrokerId id) const { return const_cast<IsrState*>(this)->find(id); }
  bool lags(const Follower& f, MonoTime now) const;
  bool is_behind(const Follower& f) const { return f.durable_end < log_end_ && in_isr(f.id); }
  void compare_pace(MonoTime now);
  bool joins(const Follower& f) const;
  size_t isr_wanted() const;
  bool waited_for(const Follower& f, MonoTime now) const;
  void adopt(const PartitionImage& image, MonoTime now, IsrEffects& out);
  void advance(MonoTime now, IsrEffects& out);
  void propose(MonoTime now, IsrEffects& out);
  std::vector<IsrMember> with_epochs(const std::vector<BrokerId>& isr) const;

  IsrOptions options_;
  BrokerEpoch self_epoch_ = -1;
  LeaderEpoch leader_epoch_;
  PartitionEpoch partition_epoch_;
  std::vector<BrokerId> replicas_;
  size_t replication_factor_;                      // without the replicas that a move adds
  std::vector<BrokerId> isr_;                      // committed
  std::vector<BrokerId> elr_;                      // as in the metadata
  std::optional<std::vector<BrokerId>> proposed_;  // sent to the controller, outcome unknown
  std::vector<Follower> followers_;
  Offset epoch_start_;
  Offset log_end_;
  Offset durable_;
  Offset high_watermark_;
  MonoTime retry_at_ = MonoTime::max();   // when the proposal is sent again
  MonoTime propose_from_{INT64_MIN / 2};  // after a refusal: no new proposal before this
  Duration retry_in_{0};
  MonoTime outruns_until_{INT64_MIN / 2};
  double free_pace_ = 0;  // the leader's offsets per second before it was held back
};

}  // namespace weir::replication
