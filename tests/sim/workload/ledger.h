#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/util/topic_partition.h"
#include "base/util/types.h"
#include "tests/sim/sim_world.h"

namespace weir::sim {

/// Identifies a record: the n-th (from 0) that this client sent to this partition. Its value starts with this.
struct RecordId {
  uint32_t client = 0;
  int64_t n = -1;
  bool operator==(const RecordId&) const = default;
};

/// What clients were promised and what they saw; fails the world if the two differ. A record seen or acknowledged at an
/// offset stays there forever. From offset 0 on, each client's records are 0, 1, 2 …: none lost, duplicated or
/// reordered (producers never give up).
class Ledger {
 public:
  explicit Ledger(SimWorld& world) : world_(world) {}
  bool disks_rot = false;  // so a partition's only leader may have damaged records for a while

  struct SentBatch {
    int64_t end_n = 0;
    uint64_t bytes = 0;
    WallMillis timestamp = 0;
  };
  void sent(const TopicPartition& tp, uint32_t client, SentBatch batch);
  /// `base` -1: acknowledged as a duplicate whose offset the broker no longer knows.
  void acknowledged(const TopicPartition& tp, uint32_t client, int64_t first_n, int count, Offset base);
  void seen(const TopicPartition& tp, Offset offset, RecordId id, const char* by);
  // --- records deleted from the start of a partition (DeleteRecords)
  /// A request to delete everything below `offset` is on its way and may be carried out at any time from now on.
  void deletion_asked(const TopicPartition& tp, Offset offset);
  Offset deletable(const TopicPartition& tp) const;
  /// A reader was told that the log starts at `start` and continues there, having read up to `position`.
  void skipped(const TopicPartition& tp, Offset position, Offset start, const char* by);
  // --- or by retention
  struct Retention {
    int64_t ms = 0;
    uint64_t bytes = 0;
  };
  void set_retention(const TopicPartition& tp, Retention retention);
  bool has_retention(const TopicPartition& tp) const;
  /// A replica's log starts at `start`; `now` is the latest time that any node's clock has shown. Each batch below must
  /// be too old, or be followed by enough bytes.
  void check_retention(const TopicPartition& tp, Offset start, WallMillis now);

  /// Where the known content of the partition ends; -1 if none is known.
  Offset end(const TopicPartition& tp) const;
  /// Whether everything that producers sent was acknowledged and seen. `why` says what is missing.
  bool complete(std::string& why) const;
  bool all_acknowledged() const { return sent_ == acknowledged_; }

  // --- committed offsets of groups
  void offset_committed(const std::string& group, const TopicPartition& tp, Offset offset);
  Offset committed_floor(const std::string& group, const TopicPartition& tp) const;
  /// A fetch of committed offsets, sent when the floor was `floor`, returned `offset`.
  void offset_fetched(const std::string& group, const TopicPartition& tp, Offset floor, Offset offset);

  void fail(const std::string& why) { world_.fail(why); }
  uint64_t records_acknowledged() const { return acknowledged_; }
  uint64_t records_seen() const { return seen_; }
  uint64_t commits() const { return commits_; }
  /// Whether the group has committed the end of every partition of `topic`.
  bool group_caught_up(const std::string& group, const std::string& topic, std::string& why) const;
  const std::vector<RecordId>* content(const TopicPartition& tp) const;

 private:
  struct Partition {
    std::vector<RecordId> content;  // by offset; n -1: not known yet
    size_t checked = 0;
    Offset deletable = 0;             // deletions were requested up to here
    Offset deleted = 0;               // the highest log start that a reader was told
    std::set<uint32_t> behind_holes;  // clients whose next record is not known, because some may be in a deleted part
    std::map<uint32_t, int64_t> next_n;  // of the content below `checked`
    std::map<uint32_t, int64_t> sent_end;
    std::optional<Retention> retention;
    std::map<std::pair<uint32_t, int64_t>, SentBatch> batches;  // by (client, first n); only with retention
    std::map<uint32_t, int64_t> acked_end;
    std::map<std::pair<uint32_t, int64_t>, int> acked_early;  // (client, first n) → count: beyond acked_end
  };
  void put(const TopicPartition& tp, Partition& p, Offset offset, RecordId id, const char* by);
  /// Checks the content from `checked` on, up to the next record that is unknown and may still be read.
  void advance(const TopicPartition& tp, Partition& p);

  SimWorld& world_;
  std::map<TopicPartition, Partition> partitions_;
  std::map<std::pair<std::string, TopicPartition>, Offset> committed_;
  uint64_t sent_ = 0, acknowledged_ = 0, seen_ = 0, commits_ = 0;
};

}  // namespace weir::sim
