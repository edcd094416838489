#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/auth/sasl_client.h"
#include "base/io/runtime.h"
#include "base/tls/context.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"

namespace weir::replication {
class ReplicaManager;
}

namespace weir::broker {

/// The cluster that a mirror follows. Its user needs Read on the topics.
struct CopySource {
  struct Topic {
    Uuid id;  // at the source; zero if that has no topic ids
    /// The source's log starts at that time, by partition. Without one, a copy that is still empty misses nothing.
    std::vector<Offset> starts{};
    bool operator==(const Topic&) const = default;
  };

  std::vector<io::Endpoint> bootstrap;
  std::shared_ptr<tls::Context> tls{};  // compared by address, like `sasl`: a new one makes new connections
  std::shared_ptr<auth::SaslClient> sasl{};
  std::string cluster_id{};
  int64_t bytes_per_second = 0;  // for all nodes together, shared by the partitions that they lead; 0: unlimited
  std::map<std::string, Topic> topics{};  // a marked topic that is missing here is neither copied nor reported
  /// The stored incidents of that kind, by the copy's topic id and partition. A new leader may not find them again.
  std::map<std::pair<Uuid, PartitionId>, Offset> diverged{};
};

/// Why a partition is not being copied. The copier keeps trying, except after `diverged`. What a failover may cause
/// is reported only when it has lasted for some seconds.
enum class CopyTrouble : uint8_t {
  none,
  unreachable,    // no connection, no leader, or another error of the source
  login,          // TLS or SASL fails
  denied,         // the source's ACLs
  other_cluster,  // the address answers with another cluster id
  missing,        // the source lacks the topic or the partition
  recreated,      // the source's topic has another id
  truncated,      // the source's log ends below the copy's
  diverged,       // the source has other records at offsets that were copied
  unreadable,     // damaged batches, or a format or protocol from before Kafka 0.11
  unsettled,      // the copy has an open transaction whose marker the source has removed
  local,          // this cluster does not take the records
};

struct CopyProgress {
  std::string mirror;
  TopicPartition tp;
  Offset start = 0, copied = 0;                             // the copy's log start and high watermark
  Offset source_start = kNoOffset, source_end = kNoOffset;  // as last heard; the end is its high watermark
  bool following = false;                                   // the source's present leader is known to continue the copy
  Duration behind{0};  // since the copy last had all records, or since this node leads it; 0 if it has them now
  uint64_t bytes = 0;  // copied since this node leads it
  CopyTrouble trouble = CopyTrouble::none;
  std::string detail{};  // Describes the trouble in a clause without topic names or secrets.
};

/// Something that the logs will not show later. The same one may be found again, also by another node.
struct CopyIncident {
  enum class Kind : uint8_t {
    deleted,   // the source deleted [from, end) before it was copied; the copy will start at `end`, too
    diverged,  // see CopyTrouble; the logs differ at `from` or earlier, and the copy ends at `end`
    /// The source compacted records from `from` on while the copy was more than delete.retention.ms behind, or left
    /// nothing to compare or to fetch. The copy may keep keys that the source has deleted; only a full comparison can
    /// tell.
    doubt,
  };
  std::string mirror;
  TopicPartition tp;
  Uuid topic_id;  // This is the copy's id, not the source's.
  Kind kind = Kind::deleted;
  Offset from = 0, end = 0;
};

/// Copies the partitions that this node leads, and whose topics are marked `mirror:NAME`, from the source of that name.
/// Lives on the event loop; destroy it before the node stops.
class Copier {
 public:
  /// Stores an incident so that it survives this node, and then calls `done`, at once or later. The partition waits
  /// for that, and tries again after an error.
  using Record = std::function<void(const CopyIncident&, std::function<void(Status)> done)>;

  static std::unique_ptr<Copier> make(io::Runtime& runtime, replication::ReplicaManager& replicas, Record record);
  virtual ~Copier() = default;

  /// Replaces all sources, by the mirror's name. What has not changed continues undisturbed. After it returns, nothing
  /// more is appended to a topic that is not listed.
  virtual void set_sources(std::map<std::string, CopySource> sources) = 0;
  /// One entry for each partition that this node copies.
  virtual std::vector<CopyProgress> progress() const = 0;
  virtual void check_invariants() const = 0;
};

}  // namespace weir::broker
