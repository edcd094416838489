#pragma once
#include <set>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"

namespace weir::log {

/// What starts have found missing in a log directory (format.md §9). The broker tells the controller when it registers,
/// and then clears the cell.
struct Losses {
  static constexpr const char* kCell = "unreported-losses";

  std::set<TopicPartition> lost;      // logs that lack acknowledged records
  std::set<TopicPartition> doubtful;  // logs that may lack their last ones
  bool all_doubtful = false;
  std::vector<Uuid> former_ids;  // Since the directory had any of these ids, only the logs in `lost` have lost records.

  /// `directory`: the directory's present id.
  std::vector<uint8_t> encode(const Uuid& directory) const;
  /// If the id has changed since, as an older release does it for a loss, the former ids no longer count.
  static Losses decode(ConstBytes cell, const Uuid& directory);
};

/// A cell that a start sets if the metadata log may lack its last records, or a vote may be lost. The quorum clears it.
inline constexpr const char* kMetadataDoubtCell = "metadata-in-doubt";

}  // namespace weir::log
