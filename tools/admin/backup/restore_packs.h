#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tools/admin/backup/repository.h"
#include "tools/admin/backup/salvage.h"

namespace weir::backup {

using PartitionOffsets = std::map<TopicPartition, Offset>;

/// What is wanted of one pack, and whole.
struct PackPieces {
  struct Piece {
    const TopicPartition& tp;
    const Extent& extent;
    ConstBytes batches;
    std::vector<OffsetRange> lost;
  };
  std::vector<Piece> pieces{};
  Status damage{};  // The pack may be damaged even if no piece has lost anything.
};

/// Reads each pack once that has batches above the partitions' starts and above `from`, which may be empty.
Status read_packs(Repository& repository, const Manifest& manifest, const char* step, const PartitionOffsets& from,
                  const std::function<Status(const PackPieces&)>& each);

}  // namespace weir::backup
