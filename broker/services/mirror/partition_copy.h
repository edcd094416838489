#pragma once
#include <functional>
#include <memory>

#include "base/io/background_work.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/fetch.h"
#include "broker/services/mirror/copied_batches.h"
#include "broker/services/mirror/copier.h"
#include "replication/partition/replica_manager.h"

namespace weir::broker {

/// What all copies of a node share.
struct CopyEnv {
  /// No fetch begins while more than this is waiting for its commit or comparison.
  static constexpr size_t kHeldBytesMax = 12 << 20;
  static constexpr int32_t kResponseBytesMax = 4 << 20;
  /// Counts the bytes as held until the result is destroyed, which may be after this object.
  std::shared_ptr<void> hold(size_t bytes);

  io::Runtime& runtime;
  replication::ReplicaManager& replicas;
  Copier::Record record;
  io::BackgroundWork work{runtime};
  size_t held_bytes = 0, fetchers = 0;
  std::vector<std::function<void()>> waiting_for_room{};
  Lifetime lifetime{};
};

/// The copy of one partition during one leader epoch of this node. It says what it needs from the source's leader, and
/// acts on the responses. After any failure it starts over from what the local log holds.
class PartitionCopy {
 public:
  enum class Need : uint8_t {
    leader,   // see place()
    nothing,  // it waits for this cluster
    bounds,   // the source's log start and high watermark
    probe,    // a fetch outside the session, whose being empty means something
    records,
    help,  // it has stopped for good
  };

  PartitionCopy(CopyEnv& env, std::string mirror, const replication::Partition& replica,
                const CopySource::Topic& topic);

  const TopicPartition& tp() const { return tp_; }
  /// Null once this node's leader epoch is over, or the topic has lost its mark.
  replication::Partition* replica() const;
  Need need() const { return need_; }
  /// Changes with need() and position(). A response to a request of an earlier turn must be dropped.
  uint64_t turn() const { return turn_; }
  wire::FetchRequest::FetchPartition position() const;
  BrokerId leader() const { return leader_; }
  bool wants_leader() const { return need_ == Need::leader && env_.runtime.now() >= retry_at_; }
  CopyProgress progress() const;
  void check_invariants() const;

  /// Starts over at this leader. `changed` is called with each new turn, up to the one that leaves the leader.
  void place(BrokerId leader, LeaderEpoch epoch, std::function<void()> changed);
  void on_bounds(Offset start, Offset end);
  /// `barren`: the response has no records of any partition, so there was room for some.
  void on_fetched(const wire::FetchResponse::PartitionData& data, MonoTime asked_at, bool barren);
  /// `heard_at`: the session has reported all that the source had at that time.
  void tick(MonoTime heard_at);
  /// Leaves the leader, and wants one again after a pause. `lasted`: for how long the trouble has existed.
  void fail(CopyTrouble trouble, std::string detail, Duration lasted = {});
  /// The same for an error code of the source.
  void fail(int16_t error_code);
  /// Stops because the logs differ at this offset.
  void halt(Offset at);
  void stop() { leave(Need::help); }

 private:
  struct Comparison {
    Offset window = 0, from = 0;
    bool common = false;
  };
  /// Wraps a callback so that it runs only if the copy has not started over, and this node still leads.
  template <class F>
  auto resume(F f) {
    return attempt_.guard([this, f = std::move(f)](const auto&... arguments) {
      if (replica() != nullptr) f(arguments...);
    });
  }
  log::PartitionLog& log() const { return replica()->log(); }
  void enter(Need need);
  void leave(Need need);
  void record(CopyIncident::Kind kind, Offset from, Offset end, std::function<void()> then);
  void diverge(Offset at);
  void doubt(Offset from);
  OrphanedTxns open_transactions() const;

  void begin_comparison(Offset window);
  void compare(const FetchedBatches& theirs);
  void compared_up_to(Offset offset);
  void follow();
  void on_nothing(Offset high_watermark, bool barren);
  void take(const FetchedBatches& batches);
  void skip_to(Offset end);
  void follow_start();
  void recovered();

  CopyEnv& env_;
  const std::string mirror_, mark_;
  const TopicPartition tp_;
  const Uuid topic_id_;
  const LeaderEpoch own_epoch_;
  const MonoTime made_at_;

  Need need_ = Need::leader;
  uint64_t turn_ = 0;
  MonoTime turn_at_;
  std::function<void()> changed_;
  BrokerId leader_ = kNoBroker;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch, last_epoch_ = kNoLeaderEpoch;  // the source's; of the last batch
  Offset source_start_ = kNoOffset, source_end_ = kNoOffset, source_stable_ = kNoOffset;
  Offset next_ = 0, own_end_ = 0;  // where to fetch; where the local log must end
  Offset excused_ = kNoOffset;     // what is missing below it is no news

  std::optional<Comparison> comparison_;
  OrphanedTxns orphans_;
  bool settling_ = false, following_ = false, raising_ = false;
  bool awaits_uploads_ = false;  // its tier has to make room first
  bool just_compared_ = false, doubted_ = false;
  Offset hole_end_ = 0;  // the probes ask whether the source has nothing from next_ up to here
  int barren_probes_ = 0;
  MonoTime current_at_;  // the copy has all that the source had then, or was empty
  MonoTime goal_at_;     // the next value of that, once the copy has reached goal_
  Offset goal_ = kNoOffset;
  uint64_t bytes_ = 0;

  CopyTrouble trouble_ = CopyTrouble::none;
  std::string detail_;
  bool failed_after_bounds_ = false;
  MonoTime trouble_at_, retry_at_;
  Lifetime attempt_;
};

}  // namespace weir::broker
