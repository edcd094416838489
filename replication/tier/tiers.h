#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/wire/messages/weir_tiers.h"
#include "replication/partition/replica_manager.h"
#include "replication/partition/tier_source.h"
#include "replication/tier/store_access.h"
#include "replication/tier/tier_limits.h"

namespace weir::replication {

class LedTier;
class StoreWatch;
struct TierEnv;

struct TiersOptions {
  std::shared_ptr<objects::RemoteStore> store;  // null if the node has none
  TierLimits limits;
  Duration retention_interval{0};  // log.retention.check.interval.ms
  /// QuorumNode::change_tiers.
  std::function<void(wire::WeirTiersRequest, Duration, Done<wire::WeirTiersResponse>)> change;
};

/// How a node's store and the tiers that it leads are doing.
struct TierStatus {
  /// Its uploads have not caught up with the records that were due at `since`.
  struct Behind {
    TopicPartition tp;
    MonoTime since;
    uint64_t copy_lag_bytes = 0;
    std::string why;  // the last failure; empty if uploads only take long
  };
  struct Stranger {
    TopicPartition tp;
    std::string object;  // one that a copy of this cluster has written
  };
  std::string place;  // weir.remote.storage
  std::optional<StoreTrouble> trouble;
  std::array<StoreCounts, kStoreCalls.size()> counts;  // in the order of kStoreCalls
  int64_t delete_lag_bytes = 0;
  std::vector<Behind> behind;
  std::vector<Stranger> strangers;
  /// Partitions that this node leads, whose topics ask for a tier, and that have none yet. A tier needs a
  /// store that works, and no MetadataImage::brokers_without_store().
  std::vector<TopicPartition> unborn;
};

/// The tiers of one node, on its event loop. It looks after the replicas that have or want a tier, and sends what their
/// leaders propose to the controller, in one request at a time. It outlives the replicas.
class Tiers {
 public:
  /// The settings that can change while the node runs.
  struct Conditions {
    int64_t copy_rate = Throttle::kUnlimited, fetch_rate = Throttle::kUnlimited;
    Duration delete_delay{0};  // for the objects of a deleted tier
    bool hurries_retention = false;
  };

  Tiers(io::Runtime& runtime, log::LogSet& logs, TiersOptions options);
  ~Tiers();
  void attach(ReplicaManager& replicas);
  /// See LeadTier.
  std::unique_ptr<TierSource> lead(Replica& replica, bool is_new);

  /// Whether the node has a store, or the cluster a tier. Otherwise it needs no ticks.
  bool is_in_use() const;
  /// Call it about once a second.
  void tick(const Conditions& conditions);
  /// The node is shutting down, so no upload begins.
  void stop();
  void set_memory(size_t bytes);
  size_t memory_used() const;

  /// Looks at each tier that this node leads. Precondition: is_in_use().
  TierStatus status() const;

 private:
  void visit(Replica& replica, bool applies_retention);
  /// Null unless this node leads the partition, and it should get a tier.
  Replica* awaiting_tier(const TierKey& key) const;
  void propose_soon();
  void propose();

  const TiersOptions options_;
  const std::unique_ptr<TierEnv> env_;
  ReplicaManager* replicas_ = nullptr;
  std::unique_ptr<StoreWatch> watch_;
  std::map<TierKey, LedTier*> led_;
  std::set<TierKey> proposing_, unborn_;
  bool has_news_ = false;  // from the watch, or for the unborn
  bool is_planned_ = false, is_asking_ = false;
  uint64_t changes_seen_ = 0;
  MonoTime next_round_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
