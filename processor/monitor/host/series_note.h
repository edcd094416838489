#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/service/partitions.h"
#include "processor/monitor/host/job_succession.h"

namespace weir::processor::monitor {

/// Which records a node's series hold. It is stored with them, and other nodes ask for it (series/format.md). Pure.
struct SeriesNote {
  /// How far a partition has been read.
  struct Progress {
    service::ReadPartition target;
    uint64_t meaning = 0;  // Stands for how its records are interpreted; if it changes, they have to be read again.
    Offset next = 0;
  };
  /// Records that were deleted before they were read.
  struct Gap {
    service::ReadPartition target;
    Offset from = 0, end = 0;  // from kNoOffset: the partition had never been read
    WallMillis until_ms = 0;   // they were written before this time
    bool operator==(const Gap&) const = default;

    /// Stands for the samples of a damaged file, whose offsets are unknown.
    static Gap of_damage(WallMillis until_ms, WallMillis now) {
      return {TopicPartition{":damaged", 0}, now - 1, now, until_ms};
    }
    bool is_damage() const { return target.tp.topic.starts_with(':'); }
    std::string line() const;
  };
  /// For one partition. Further ones widen the last.
  static constexpr size_t kGapsMax = 16;

  std::map<service::ReadPartition, Progress> progress;
  std::vector<Gap> gaps;
  std::map<Uuid, JobSuccession> jobs;  // by the id of a topic of results
  std::vector<std::string> topics;     // These topics hold metrics.
  int64_t retention_ms = 0;
  uint64_t disk_bytes_max = 0, disk_bytes = 0;
  WallMillis oldest_ms = 0, cut_before_ms = 0;  // see SeriesStore

  /// Errors: corrupt_message.
  static Result<SeriesNote> parse(const std::string& text);
  std::string text() const;

  /// The partition's records before `end` are gone. Those that have not been read become a gap.
  void note_deleted(const service::ReadPartition& target, Offset end, WallMillis now);
  /// Whether the other node's series fill a part of these gaps, and lack nothing that these series have.
  bool gains_from(const SeriesNote& other, WallMillis now) const;
};

}  // namespace weir::processor::monitor
