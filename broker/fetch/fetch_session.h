#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/container/small_vector.hpp>

#include "base/util/rng.h"
#include "base/util/types.h"
#include "base/util/uuid.h"
#include "base/wire/messages/fetch.h"
#include "broker/fetch/fetch_plan.h"
#include "broker/fetch/session_reads.h"
#include "replication/partition/partition.h"

namespace weir::broker {

/// A partition as a fetch identifies it: by topic id (Fetch v13+) or by name; the other field is empty.
struct FetchKey {
  std::string topic;
  Uuid topic_id;
  PartitionId partition = 0;
  bool operator==(const FetchKey&) const = default;
};
struct FetchKeyHash {
  size_t operator()(const FetchKey& k) const noexcept {
    return std::hash<std::string>()(k.topic) * 31 + std::hash<Uuid>()(k.topic_id) +
           static_cast<size_t>(k.partition) * 0x9E3779B97F4A7C15ull;
  }
};

class FetchOp;
class FetchSession;

/// One partition of a session: what was last requested and sent, and its place in the plan. It watches the
/// partition, so that one that does not change costs a fetch nothing.
class SessionPartition final : public replication::PartitionWatcher, public FetchPlan::Entry {
 public:
  SessionPartition(FetchSession& session, FetchKey key) : key(std::move(key)), session_(session) {}
  void on_partition_moved() override;

  const FetchKey key;
  // From the latest request that named it.
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  Offset named_offset = 0;  // a follower's durable offset
  bool streams = false;     // the follower wants further records before it has acknowledged earlier ones
  Offset log_start = 0;     // the follower's own
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  int32_t max_bytes = 0;
  /// Where the next records begin: at the named offset, or behind what a stream has sent.
  Offset fetch_offset = 0;
  // As last sent; -1: never, or an error was sent.
  Offset sent_high_watermark = kNoOffset;
  Offset sent_last_stable = kNoOffset;
  Offset sent_log_start = kNoOffset;
  /// The follower was sent records that it has not acknowledged yet.
  bool in_flight = false;
  /// Why the leader rejected the follower's fetch (not a replica, say). Reset when the partition is named again.
  ErrorCode refused = ErrorCode::none;
  size_t found_at = 0;  // where the response in the making has it, if it does

 private:
  friend class FetchSession;
  FetchSession& session_;
  uint64_t named_in_ = 0;  // the apply() that named it last
};

/// The partitions that a client fetches repeatedly (KIP-227), or those of a single fetch without a session (id 0).
class FetchSession : public std::enable_shared_from_this<FetchSession> {
 public:
  FetchSession(int32_t id, bool by_id, bool follower) : id_(id), by_id_(by_id), follower_(follower) {}
  FetchSession(const FetchSession&) = delete;

  /// Adds, updates and forgets partitions as the request says. Those that it names join the plan's queue, and are
  /// returned in its order, each of them once.
  std::vector<SessionPartition*> apply(const std::vector<wire::FetchRequest::FetchTopic>& topics,
                                       const std::vector<wire::FetchRequest::ForgottenTopic>& forgotten);
  /// Tells the plan that the partition has changed, and calls on_dirty.
  void touch(SessionPartition& p);
  /// Has all partitions checked again if the client's rights have another version than at the last call.
  void note_rights(uint64_t version);
  /// Sets the function to call when a partition has changed.
  void on_dirty(std::function<void()> wake) { wake_ = std::move(wake); }

  int32_t id() const { return id_; }
  bool by_id() const { return by_id_; }
  bool follower() const { return follower_; }
  size_t size() const { return partitions_.size(); }

  /// The handler's: the fetches that have no response yet, of which the first is being served.
  boost::container::small_vector<FetchOp*, 4> fetches;
  FetchPlan plan;
  SessionReads reads{*this};

 private:
  friend class FetchSessions;
  template <class Topic>
  FetchKey key_of(const Topic& topic, PartitionId partition) const {
    return {by_id_ ? std::string() : topic.topic, by_id_ ? topic.topic_id : Uuid{}, partition};
  }

  const int32_t id_;
  const bool by_id_;
  const bool follower_;
  std::string principal_;
  int32_t next_epoch_ = 1;
  uint64_t applied_ = 0, rights_version_ = 0;
  size_t bytes_ = 0;  // memory of the partitions, roughly
  MonoTime created_{0};
  MonoTime used_{0};
  std::unordered_map<FetchKey, SessionPartition, FetchKeyHash> partitions_;
  std::function<void()> wake_;
};

struct FetchSessionLimits {
  size_t slots = 1000;                 // max.incremental.fetch.session.cache.slots
  Duration min_idle{120'000'000'000};  // a consumer's session may be evicted earlier, but only for a follower
  size_t bytes = 256 << 20;            // of all sessions; each may always have bytes / slots
};

/// The sessions of one shard. A state machine: the time and random numbers come in as parameters.
class FetchSessions {
 public:
  explicit FetchSessions(FetchSessionLimits limits = {}) : limits_(limits) {}

  struct Opened {
    ErrorCode error = ErrorCode::none;      // 70, 71 or 106: the response holds nothing else
    std::shared_ptr<FetchSession> session;  // null only with an error; id 0: for this request only
    bool full = false;                      // the response names every partition
  };
  /// KIP-227: epoch 0 creates a session, epoch -1 fetches without one; both end the session that `session_id` names.
  /// Any other epoch must be the next one of that session. A session that would take too much memory is evicted, or not
  /// created. For another principal than its creator, a session does not exist.
  Opened open(const wire::FetchRequest& request, int16_t version, MonoTime now, Random& random,
              const std::string& principal = {});

  size_t size() const { return sessions_.size(); }
  uint64_t evictions() const { return evictions_; }

 private:
  /// Evicts the least recently used session that is idle or, for a follower, a consumer's. False if there is none.
  bool evict_one(bool follower, MonoTime now);
  /// Evicts a consumer's session of the user who has most, if `principal` has less than a share.
  bool evict_for_share(const std::string& principal);
  /// Makes room for the partitions that the request adds to the session. False if other sessions need that memory.
  bool reserve(const FetchSession& session, const wire::FetchRequest& request, MonoTime now);

  FetchSessionLimits limits_;
  std::unordered_map<int32_t, std::shared_ptr<FetchSession>> sessions_;
  uint64_t evictions_ = 0;
};

/// -1 or below: a consumer.
BrokerId replica_of(const wire::FetchRequest& request, int16_t version);

}  // namespace weir::broker
