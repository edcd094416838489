#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/wire/record_batch.h"
#include "tools/admin/backup/backup_point.h"
#include "tools/admin/backup/damage.h"
#include "tools/admin/backup/repository.h"

namespace weir::backup {

/// What SavedPartition::last_batch keeps of a batch.
std::string_view fingerprint_of(const wire::RecordBatchView& batch);

/// Brings the partitions of an earlier manifest up to a point. It decides what of them still holds, says what to fetch,
/// and writes the batches into packs (format.md, "Increments").
class Recorder {
 public:
  static constexpr size_t kPackBytes = size_t{8} << 20;

  /// A response of the leader that the point names. The offsets are those of log/partition_log.h.
  struct Fetched {
    ConstBytes batches{};
    Offset compacted = 0, compacting = 0, purged = 0;
  };

  /// It builds on no pack that is missing or known to be damaged.
  Recorder(Repository& repository, Manifest base, size_t pack_bytes = kPackBytes, const KnownDamage& damage = {});

  /// May be called again with a later point. What was read for the earlier one is kept.
  Status aim_at(const BackupPoint& point);
  /// Drops what was read of a topic that has been deleted.
  Status forget(const std::string& topic);
  /// None if the partition has reached the point.
  std::optional<Offset> next_fetch(const TopicPartition& tp) const;
  /// False if compaction has removed something that this point needs; a later point does not need it. Errors:
  /// corrupt_message for a damaged batch; those before it are kept.
  Result<bool> take(const TopicPartition& tp, const Fetched& fetched);
  /// The next batch is damaged. Returns true if it was stored before, so that the reading continues behind it.
  /// Otherwise the partition ends there for this point.
  bool pass_damage(const TopicPartition& tp);
  /// Rewrites the packs of which less than half is in use, so that a few records do not keep many others in the
  /// repository. False if one was damaged: its partitions are then to be read again, for a later point.
  Result<bool> repack();
  /// Writes the open pack. Only packs and partitions are set in the result.
  Result<Manifest> snapshot();

 private:
  struct Reading {
    BackupPoint::Range range{};
    bool confirmed = false;  // the leader's log continues the extents
    bool inherited = true;   // nothing was fetched in this run
  };

  void restart(const TopicPartition& tp);
  void forget_packs(const std::vector<bool>& lost);
  Status write_pack();

  Repository& repository_;
  Manifest manifest_;
  const size_t pack_bytes_;
  std::map<TopicPartition, Reading> readings_;
  std::map<TopicPartition, std::string> open_;  // the last extent of each, for the next pack
  size_t open_bytes_ = 0;
};

}  // namespace weir::backup
