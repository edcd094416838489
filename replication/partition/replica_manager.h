#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "log/log_set.h"
#include "replication/metadata/image.h"
#include "replication/partition/fetch_credit.h"
#include "replication/partition/partition.h"
#include "replication/partition/record_loss.h"
#include "replication/partition/throttle.h"
#include "replication/transport.h"

namespace weir::replication {

/// Changes of a partition's leader or ISR that only the controller may make; implemented over the controller channel
/// (AlterPartition, KIP-497).
class IsrChanger {
 public:
  virtual ~IsrChanger() = default;
  struct Change {
    TopicPartition tp;
    Uuid topic_id;
    LeaderEpoch leader_epoch;
    PartitionEpoch partition_epoch;
    std::vector<std::pair<BrokerId, BrokerEpoch>> new_isr;
  };
  struct Outcome {
    ErrorCode error = ErrorCode::none;
    PartitionImage image;  // the partition as the controller sees it, if there is no error
  };
  virtual void change_isr(Change change, std::function<void(Outcome)> done) = 0;
  /// Gives up this node's damaged replica: it leaves the ISR, and the leadership, if another member can take over. For
  /// kGivenUpFor after that, no replica of this node joins an ISR, so that it can be emptied: its leader still
  /// remembers how far it had come.
  static constexpr Duration kGivenUpFor{3'000'000'000};
  virtual void give_up(const TopicPartition& tp, const Uuid& topic_id, std::function<void(ErrorCode)> done) = 0;
};

/// The settings of a topic for its tiers. Local retention is the total one unless the topic has its own; -1: none.
struct TierSettings {
  bool is_wanted = false;  // and the topic is neither compacted nor internal
  bool copies = true;
  int64_t local_ms = -1, local_bytes = -1;
  int64_t delete_delay_ms = 0;  // of objects
  bool operator==(const TierSettings&) const = default;
};

/// The effective topic settings that replication needs.
struct TopicSettings {
  log::LogConfig log;
  int32_t min_insync_replicas = 1;
  bool unclean_leader_election = false;
  ThrottledReplicas leader_throttled, follower_throttled;
  std::string copy_mark{};
  TierSettings tier{};
};

/// leader.replication.throttled.rate and follower.replication.throttled.rate, in bytes per second.
struct ThrottleRates {
  int64_t leader = Throttle::kUnlimited, follower = Throttle::kUnlimited;
};

class Replica;
class TierSource;
/// Called when a replica begins to lead a tier. `is_new`: it has led since before the tier was created.
using LeadTier = std::function<std::unique_ptr<TierSource>(Replica&, bool is_new)>;

struct ReplicaManagerOptions {
  BrokerId node_id = 0;
  Duration replica_lag_time_max{30'000'000'000};        // replica.lag.time.max.ms
  Duration replica_fetch_wait_max{500'000'000};         // replica.fetch.wait.max.ms
  int32_t replica_fetch_max_bytes = 1 << 20;            // replica.fetch.max.bytes, of one partition in one fetch
  int32_t replica_fetch_response_max_bytes = 10 << 20;  // replica.fetch.response.max.bytes, of all partitions in one
                                                        // fetch
  size_t unwritten_bytes_max = FetchBudget().bytes;     // of fetched records, for all partitions
  std::function<TopicSettings(const MetadataImage&, const std::string& topic)> settings;
  std::function<ThrottleRates(const MetadataImage&)> throttle_rates;
  std::function<void(BrokerId)> on_traffic = [](BrokerId) {};  // a fetch or records have arrived from that node
  LeadTier lead_tier{};
};

/// All partitions of this shard. Creates and deletes their logs and makes them leader or follower as the metadata says;
/// runs the follower fetchers (one pipelined session per leader node) and the ISR timers. `__cluster_metadata` is not
/// included: the quorum manages that log itself.
class ReplicaManager : public MetadataListener {
 public:
  static std::unique_ptr<ReplicaManager> make(io::Runtime& runtime, log::LogSet& logs, Transport& transport,
                                              IsrChanger& isr_changer, ReplicaManagerOptions options);
  ~ReplicaManager() override = default;

  virtual Partition* find(const TopicPartition& tp) = 0;
  virtual Partition* find(const Uuid& topic_id, PartitionId partition) = 0;
  virtual std::vector<Partition*> all() = 0;
  /// Counts the changes of replicas: their creation, role, offsets, size, damage, bytes sent, missed offsets and their
  /// followers' progress. Time and idle fetches change nothing.
  virtual uint64_t changes() const = 0;
  /// Visits the replicas that may have changed since changes() was `seen`, once each. Removed ones are left out.
  virtual void changed_since(uint64_t seen, const std::function<void(Partition&)>& visit) = 0;
  /// The losses that were found since the last call.
  virtual std::vector<RecordLoss> take_losses() = 0;
  virtual BrokerId node_id() const = 0;
  /// The latest image received; never null.
  virtual const ImagePtr& image() const = 0;
  /// This node's disk has stopped responding, or responds again. Meanwhile its metadata stands still, so it cannot
  /// learn of new leaders: where another replica is in sync, clients get kafka_storage_error and look for the leader.
  virtual void set_disk_stuck(bool stuck) = 0;
  /// The links from the leaders that this node follows.
  virtual std::vector<std::pair<BrokerId, ResourceFigures>> link_figures() const = 0;
  /// Changes ReplicaManagerOptions::unwritten_bytes_max, from the next fetch on.
  virtual void set_unwritten_bytes_max(size_t bytes) = 0;
  /// While frozen, no partition that this node leads raises its high watermark. Appends and replication go on.
  virtual void set_frozen(bool frozen) = 0;
  /// This broker's epoch, once it is registered; follower fetches carry it (KIP-903).
  virtual void set_broker_epoch(BrokerEpoch epoch) = 0;
  /// A follower's fetch arrived, or was answered. A node that stops fetching leaves the ISRs that wait for it.
  virtual void follower_asked(BrokerId follower) = 0;
  virtual void follower_answered(BrokerId follower) = 0;
  /// Registers a callback for partitions whose leadership this node gained or lost. It runs once on_metadata() has been
  /// applied; coordinators load and unload in it.
  virtual void on_leadership(std::function<void(Partition&, bool leads)> heard) = 0;
  /// Registers a callback for partitions whose log was removed because the topic was deleted.
  virtual void on_deleted(std::function<void(const TopicPartition&, const Uuid&)> heard) = 0;
};

}  // namespace weir::replication
