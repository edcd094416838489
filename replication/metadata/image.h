#pragma once
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/auth/acl.h"
#include "base/auth/quota.h"
#include "base/auth/scram.h"
#include "base/io/net.h"
#include "base/util/topic_partition.h"
#include "base/util/types.h"
#include "base/util/uuid.h"
#include "base/wire/records/tier_record.h"
#include "base/wire/topic_history.h"
#include "replication/metadata/shared_map.h"

namespace weir::replication {

struct PartitionImage {
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> isr;
  std::vector<BrokerId> elr;  // eligible leader replicas (KIP-966): not in sync, but with all committed records
  /// Members of the ISR and ELR whose logs are in doubt, and the last member of an ISR that is empty.
  std::vector<BrokerId> last_known_elr;
  std::vector<BrokerId> adding_replicas, removing_replicas;
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch = 0;
  PartitionEpoch partition_epoch = 0;
  LeaderEpoch unclean_epoch = 0;  // of the last leader that may have lacked committed records when it was elected
  /// No replica that was known to have all committed records was left at `unclean_epoch`. In the records, this is
  /// LeaderRecoveryState.
  bool lossy = false;
  LeaderEpoch loss_epoch = 0;  // The last election that was lossy began this epoch.
  bool in_sync(BrokerId id) const { return std::find(isr.begin(), isr.end(), id) != isr.end(); }
  bool in_elr(BrokerId id) const { return std::find(elr.begin(), elr.end(), id) != elr.end(); }
  /// Whether the replica has all committed records, unless it is in doubt.
  bool eligible(BrokerId id) const { return in_sync(id) || in_elr(id); }
  bool in_doubt(BrokerId id) const { return eligible(id) && std::ranges::count(last_known_elr, id) > 0; }
  bool reassigning() const { return !adding_replicas.empty() || !removing_replicas.empty(); }
  /// Its preferred replica leads, and the controller has nothing to look after.
  bool settled() const {
    return !replicas.empty() && leader == replicas.front() && elr.empty() && last_known_elr.empty() && !reassigning();
  }
  bool operator==(const PartitionImage&) const = default;
};

struct TopicImage {
  std::string name;
  Uuid id;
  std::vector<PartitionImage> partitions;  // index = partition
  std::string restored_from{};             // The mark of the restore that has filled it.
  bool operator==(const TopicImage&) const = default;

  /// Returns null if the topic has no such partition.
  const PartitionImage* partition(PartitionId index) const {
    return index >= 0 && static_cast<size_t>(index) < partitions.size() ? &partitions[static_cast<size_t>(index)]
                                                                        : nullptr;
  }
};

struct ListenerImage {
  std::string name;  // "PLAINTEXT"
  io::Endpoint endpoint;
  bool operator==(const ListenerImage&) const = default;
};
/// Replaces the id of a broker's log directory that takes no records (Kafka: DirectoryId.LOST, KIP-858).
inline constexpr Uuid kLostDirectory{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};

struct BrokerImage {
  BrokerId id = kNoBroker;
  BrokerEpoch epoch = -1;
  Uuid incarnation_id;
  std::vector<ListenerImage> listeners;
  std::optional<std::string> rack;
  std::vector<Uuid> log_dirs;  // as registered
  bool fenced = true;
  bool in_controlled_shutdown = false;
  bool read_only = false;  // its log directory takes no records for now, so it only serves reads
  bool operator==(const BrokerImage&) const = default;
};

enum class ConfigType : int8_t { topic = 2, broker = 4, client_metrics = 16, group = 32 };
using ConfigMap = std::map<std::string, std::string>;

using TierPtr = std::shared_ptr<const wire::Tier>;
using TierKey = std::pair<Uuid, PartitionId>;  // of its topic and its partition

/// How many deleted topics the metadata remembers.
inline constexpr size_t kDeletedTopicsMax = 10'000;

/// All cluster metadata as of one offset of `__cluster_metadata`. Immutable once published; unchanged parts are shared
/// with the previous image. Built by replaying records (image_builder.h, publisher.h). Any thread may hold one.
struct MetadataImage {
  Offset offset = 0;                // contains all records below it
  LeaderEpoch epoch = 0;            // of the quorum leader that wrote the last of them
  BrokerId controller = kNoBroker;  // quorum leader as known here, -1: none
  std::string cluster_id;
  SharedMap<std::string, std::shared_ptr<const TopicImage>> topics;
  SharedMap<Uuid, std::shared_ptr<const TopicImage>> topics_by_id;
  SharedMap<std::string, int32_t> unsettled;  // the topics with partitions that are not settled(), and how many
  std::map<BrokerId, std::shared_ptr<const BrokerImage>> brokers;
  SharedMap<std::pair<ConfigType, std::string>, std::shared_ptr<const ConfigMap>> configs;  // broker default: name ""
  std::map<std::string, int16_t> features;                                                  // finalized levels
  ProducerId next_producer_id = 0;
  ProducerId producer_id_floor = 0;  // lower ids are no longer handed out, even from a block that a node holds
  /// The ids of the topics that were deleted last, oldest first: the proof that their logs may be erased. Never null.
  std::shared_ptr<const std::deque<Uuid>> deleted_ids = std::make_shared<const std::deque<Uuid>>();
  /// What is known of those that were deleted from level 5 on (history.h).
  SharedMap<Uuid, std::shared_ptr<const wire::TopicHistory>> deleted;
  wire::StoreRecord store;
  SharedMap<TierKey, TierPtr> tiers;
  SharedMap<Uuid, TierPtr> deleted_tiers;  // by their own ids, until their objects are gone
  // Never null. A table that has changed has another address.
  std::shared_ptr<const auth::AclTable> acls = std::make_shared<const auth::AclTable>();
  std::shared_ptr<const auth::UserTable> users = std::make_shared<const auth::UserTable>();
  std::shared_ptr<const auth::QuotaTable> quotas = std::make_shared<const auth::QuotaTable>();

  const TopicImage* topic(const std::string& name) const;
  const TopicImage* topic(const Uuid& id) const;
  const PartitionImage* partition(const TopicPartition& tp) const;
  const BrokerImage* broker(BrokerId id) const;
  bool was_deleted(const Uuid& topic_id) const;
  /// Null if the partition has no tier.
  TierPtr tier(const TierKey& key) const { return tiers.contains(key) ? tiers.at(key) : nullptr; }
  std::vector<TierPtr> tiers_of(const Uuid& topic_id) const;
  /// The running brokers that have not read the store's marker. No tier is created while there are any.
  std::vector<BrokerId> brokers_without_store() const;
  /// Registered, not fenced.
  bool alive(BrokerId id) const;
  /// The finalized level of a feature; 0 if it is off.
  int16_t level_of(const std::string& feature) const;
  /// Explicitly set configs; empty when none.
  const ConfigMap& config(ConfigType type, const std::string& name) const;
  /// The mark of a topic that is a copy (base/cluster/copy_mark.h), otherwise empty.
  std::string copy_mark(const std::string& topic) const;
  /// Empty if all invariants hold, otherwise what is broken. Checks every partition: for tests and the simulator.
  std::string check_invariants() const;
};
using ImagePtr = std::shared_ptr<const MetadataImage>;

/// What changed between two images.
struct MetadataDelta {
  std::vector<std::string> changed_topics;  // created or with changed partitions
  std::vector<std::pair<std::string, Uuid>> deleted_topics;
  std::vector<BrokerId> changed_brokers;  // registered, fenced, unfenced, removed
  std::vector<std::pair<ConfigType, std::string>> changed_configs;
  bool controller_changed = false;
  std::vector<TierKey> changed_tiers;  // also created and deleted ones
};
MetadataDelta difference(const MetadataImage& from, const MetadataImage& to);
/// Whether `later` may continue `earlier`: both know one topic id or one broker incarnation, or `earlier` has no
/// topics. These ids are random, so a cluster that was founded again has none of them.
bool may_continue(const MetadataImage& earlier, const MetadataImage& later);

/// Receives each new image in order, on shard 0's thread.
class MetadataListener {
 public:
  virtual ~MetadataListener() = default;
  virtual void on_metadata(const ImagePtr& image, const MetadataDelta& delta) = 0;
};

}  // namespace weir::replication
