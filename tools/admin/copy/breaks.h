#pragma once
#include <array>
#include <vector>

#include "base/util/topic_partition.h"
#include "base/util/types.h"
#include "base/util/uuid.h"

namespace weir::copy {

/// A point at which a partition stopped continuing what a backup has (tools/admin/backup/format.md, "Histories").
struct Break {
  /// A doubt is a deletion that may have followed a loss, or that a restore is taking back.
  enum class Kind : uint8_t { loss, truncation, deletion, unread, doubt };
  static constexpr std::array kKindNames{"loss", "truncation", "deletion", "unread", "doubt"};
  static constexpr const char*
      kWhyInDoubt = "whose topic was deleted, but may have been lost before that, or is being restored";

  Kind kind = Kind::loss;
  TopicPartition tp{};  // Its topic is empty if the cluster may have lost users, jobs, rules or schemas.
  Uuid topic_id{};      // before the break
  int64_t backup = 0;   // the last one before the break
  WallMillis backup_ms = 0;
  Offset end = 0;         // The partition is known to have given out the offsets below this.
  int64_t records = 0;    // At most this many of that backup are gone. Each offset counts.
  bool restored = false;  // The topic has been restored since, perhaps from another backup.
  bool operator==(const Break&) const = default;

  bool is_of_cluster() const { return tp.topic.empty(); }
  /// Whether the backups before it have something that the cluster may have lost, and no restore has brought back.
  bool is_open_loss() const {
    return kind == Kind::loss ? records > 0 || !restored : kind == Kind::doubt && records > 0;
  }
};
using Breaks = std::vector<Break>;

}  // namespace weir::copy
