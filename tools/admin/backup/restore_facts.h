#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/service/saved_state.h"
#include "tools/admin/backup/restore_packs.h"
#include "tools/admin/backup/until.h"
#include "tools/admin/copy/copies.h"

namespace weir::backup {

/// The maximum timestamps of an extent's first batch, and of all its batches.
struct ExtentTimes {
  WallMillis first_ms = -1, newest_ms = -1;
};

/// What reading the chosen objects has shown. Topics have their new names.
struct BackupContents {
  std::vector<std::string> damage{};  // "data/….weir is missing"
  std::set<size_t> lost_pieces{};     // These pieces of Weir's own state are lost.
  Salvage salvage{};
  std::optional<Until> until{};
  std::map<TopicPartition, std::map<Offset, ExtentTimes>> times{};  // by the extent's base offset
};

/// An earlier life of a partition, as a backup or the cluster's metadata remembers it.
struct GivenOffsets {
  TopicPartition tp;
  Uuid topic_id;
  Offset end = kNoOffset;  // The offsets below it were given out. kNoOffset: its leader has not told.
  bool is_last = false;    // No later topic of this name is known there.
};

/// All that the plan of a restore depends on.
struct RestoreFacts {
  WallMillis now_ms = 0;
  std::vector<std::string> warnings{};  // about the choice of the backup

  // The backup.
  Manifest manifest{};
  copy::Catalog catalog{};
  std::vector<service::JobFacts> saved_jobs{};  // only for a whole restore
  /// The highest numbers that the old cluster is known to have given out. Later backups count, too.
  copy::SourceNumbers highest{};
  schema::SchemaId highest_schema_id = 0;
  std::vector<GivenOffsets> given{};  // The cluster adds to these.

  // The cluster.
  std::string cluster_id{};
  std::vector<std::string> internal_topic_ids{};
  bool hides_internal_topics = false;  // from this user
  bool remembers_a_backup = false;
  copy::Topics topics{};  // all; only those with a name that the restore needs have their settings and marks
  copy::Destination destination{};
  copy::Access access{};
  copy::Schemas schemas{};
  copy::Groups groups{};
  std::vector<service::JobFacts> jobs{};
  bool hides_jobs = false;  // from this user

  /// Unset for a first plan, which says what is to be read.
  std::optional<BackupContents> contents{};
};

}  // namespace weir::backup
