#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/wire/topic_history.h"
#include "tools/admin/backup/recorder.h"

/// Each backup records the breaks in the history of its partitions (format.md, "Histories"). This is the only place
/// that finds them. The other commands read them. Records count as deleted only if the cluster is known to have had
/// them until then.
namespace weir::backup {

struct OpenBackup {
  Manifest manifest{};
  copy::Catalog catalog{};
};

/// What only the running cluster can tell. All is empty for the backups of releases that recorded no history.
struct Evidence {
  /// The cluster's metadata, by topic id. Unset if its nodes are too old.
  std::optional<std::map<Uuid, wire::TopicHistory>> topics{};
  std::set<TopicPartition> diverged{};  // see contradicts()
  /// Where the leaders say that the leader epochs of the earlier backup end. Compaction does not lower these.
  std::map<TopicPartition, Offset> epoch_ends{};
  std::set<std::string> restores{};  // the marks of the topics that are being restored

  /// Null if the metadata knows nothing of this partition.
  const wire::PartitionHistory* find(const Uuid& topic_id, PartitionId partition) const;
  /// Whether the metadata has a loss of this partition after the given leader epoch.
  bool has_loss(const Uuid& topic_id, PartitionId partition, LeaderEpoch after) const;
  /// See copy::Catalog::state_losses. Unset if there is none.
  std::optional<int64_t> state_losses() const;
  /// Whether a node has yet to tell where a deleted partition ended, of which this backup has records.
  bool awaits_ends(const Manifest& earlier) const;
};

/// Whether a fetch from offset `from` shows other records than the last batch of `saved`. If `is_compacted`, a batch
/// that is shorter or missing proves nothing.
bool contradicts(const SavedPartition& saved, Offset from, const Recorder::Fetched& fetched, bool is_compacted);

/// The breaks of `now`: those of `earlier` that still matter, and those between the two. `numbers` are the backups that
/// the target has. No I/O.
copy::Breaks continue_history(const OpenBackup& earlier, const OpenBackup& now, const Evidence& evidence,
                              const std::vector<int64_t>& numbers);

/// The breaks that the backup has recorded. If it has no record, they are derived from the backups before it.
Result<copy::Breaks> history_of(Repository& repository, const Manifest& manifest);
/// The backup whose history the next one of this cluster continues, with its breaks: the cluster's newest, or else the
/// newest of all. Its number is 0 if there is none.
Result<OpenBackup> predecessor_of(Repository& repository, const std::string& cluster_id);

/// The newest of `numbers` that was made before the break, or 0.
int64_t last_backup_before(const copy::Break& at, const std::vector<int64_t>& numbers);
/// The names of the partitions with an open break of this kind, by the last backup that has their records.
std::map<int64_t, std::vector<std::string>> lost_partitions(const copy::Breaks& breaks,
                                                            const std::vector<int64_t>& numbers,
                                                            copy::Break::Kind kind = copy::Break::Kind::loss);

}  // namespace weir::backup
