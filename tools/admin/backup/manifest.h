#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/topic_partition.h"
#include "base/util/types.h"
#include "base/util/uuid.h"

/// The bytes of a backup (format.md). No I/O.
namespace weir::backup {

inline constexpr size_t kObjectBytesMax = size_t{1} << 30;

/// The mark of a restore is `restore:NUMBER-TIME`, after its backup. This follows if it ends at an earlier time.
inline constexpr const char* kUntilInMark = "-until-";

/// An object that is named after its content.
struct Blob {
  std::string sha256{};  // 32 bytes
  uint64_t bytes = 0;
  bool operator==(const Blob&) const = default;

  static Blob of(std::string_view content);
  std::string name() const;
};

/// Consecutive batches of one partition in a pack.
struct Extent {
  uint64_t pack = 0, position = 0, bytes = 0;
  Offset base = 0, end = 0;
  WallMillis oldest_ms = INT64_MAX;  // the lowest maximum timestamp of a batch that has one
  bool operator==(const Extent&) const = default;
};

struct SavedPartition {
  Uuid topic_id{};
  Offset start = 0, end = 0;
  LeaderEpoch leader_epoch = 0;
  Offset compacted = 0;      // the log was compacted this far whenever an extent was read
  uint64_t increments = 0;   // how many backups have built on these extents
  std::string last_batch{};  // its bytes up to the end of its CRC
  std::vector<Extent> extents{};
  bool operator==(const SavedPartition&) const = default;
};

struct Manifest {
  int64_t number = 0;
  WallMillis time_ms = 0;
  std::string cluster_id{};
  ProducerId next_producer_id = 0;
  std::string catalog{};  // JSON
  std::vector<Blob> own_state{}, packs{};
  std::map<TopicPartition, SavedPartition> partitions{};
  bool operator==(const Manifest&) const = default;
};

std::string encode_manifest(const Manifest& manifest);
/// Judges by the first bytes, which all formats share.
bool begins_like_manifest(std::string_view bytes);
/// Errors of both decoders: unsupported for a later format; malformed.
Result<Manifest> decode_manifest(std::string_view bytes);
/// The numbers of all backups, in rising order.
std::string encode_index(const std::vector<int64_t>& numbers);
Result<std::vector<int64_t>> decode_index(std::string_view bytes);

/// For each pack, its extents. They point into the manifest.
using PackContents = std::vector<std::pair<const TopicPartition*, const Extent*>>;
std::vector<PackContents> contents_of_packs(const Manifest& manifest);
/// Checks the batches of an extent, and returns those that end above `from`. Errors: malformed.
Result<ConstBytes> batches_of(std::string_view pack, const Extent& extent, Offset from);

}  // namespace weir::backup
