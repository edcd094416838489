#pragma once
#include <array>
#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/util/types.h"
#include "base/wire/messages/weir_node_view.h"

namespace weir::broker {

using NodeState = wire::WeirNodeViewResponse;

/// What a node tells others about a replica, and what only its own table has.
struct ReplicaFigures : NodeState::PartitionState {
  int64_t bytes_out = 0;       // to consumers
  Offset held_at = kNoOffset;  // the last stable offset, if it is below the high watermark; also on a follower
  WallMillis held_since_ms = 0;
  int64_t usual_hold_ms = 0;  // The last committed transactions usually held the offset back this long.
  Offset compacted_to = kNoOffset;
  int64_t dirty_bytes = 0;
  int64_t trimmed_bytes = 0;  // that its tier has had, and that are no longer on this disk
  int64_t change = 0;         // its number in the ChangeLog

  bool operator==(const ReplicaFigures&) const = default;
  /// Where the log on this node's disk starts.
  Offset disk_start() const { return local_start == kNoOffset ? log_start : local_start; }
  bool has_traffic() const { return records_in_rate > 0 || bytes_in_rate > 0 || bytes_out_rate > 0; }
  /// It has traffic, damage, an open transaction, records that wait to be committed, or a follower that lags. The
  /// figures of all others stand still.
  bool is_notable() const;
};

/// The replicas of one node. A snapshot shares the entries with the table, so it costs the same for any number of them.
class ReplicaTable {
 public:
  using Visit = std::function<void(const ReplicaFigures&)>;
  static constexpr size_t kBuckets = 512;

  ReplicaTable() = default;
  ReplicaTable(ReplicaTable&&) = default;
  ReplicaTable& operator=(ReplicaTable&&) = default;

  /// Adds or replaces the replica, or erases it if it is `removed`.
  void put(std::shared_ptr<const ReplicaFigures> replica);
  /// Another thread may read it while this table changes.
  ReplicaTable snapshot() {
    unshared_.reset();
    return ReplicaTable(*this);
  }

  const ReplicaFigures* find(std::string_view topic, PartitionId partition) const;
  size_t size() const { return size_; }
  int64_t bytes() const { return bytes_; }  // Sums the sizes of the replicas' logs.
  void each_in(size_t bucket, const Visit& visit) const;
  void each_notable(const Visit& visit) const;
  /// Those that were put after the snapshot `earlier`.
  void each_changed(const ReplicaTable& earlier, const Visit& visit) const;

 private:
  struct Slot {
    size_t hash;
    bool notable;
    std::shared_ptr<const ReplicaFigures> replica;
  };
  struct Bucket {
    std::vector<Slot> slots;  // by hash
    size_t notable = 0;
    std::vector<Slot>::const_iterator find(size_t hash, std::string_view topic) const;
  };
  ReplicaTable(const ReplicaTable&) = default;

  std::array<std::shared_ptr<Bucket>, kBuckets> buckets_;
  std::bitset<kBuckets> unshared_;  // no snapshot has these buckets
  size_t size_ = 0;
  int64_t bytes_ = 0;
};

}  // namespace weir::broker
