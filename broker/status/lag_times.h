#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/service/backend.h"
#include "broker/local/partition_client.h"

namespace weir::broker {

/// Computes how far groups are behind in time: the age of the first record that they have not consumed. Its timestamp
/// is read from the log, once for each committed offset. Lives on the shard's thread.
class LagTimes {
 public:
  explicit LagTimes(broker::Services& node) : node_(node), partitions_(node) {}

  /// Sets each lag_ms of `view` that can be found within kWait, then calls `done`. `log_starts` is needed because
  /// records after a committed offset may have been deleted.
  void fill(service::GroupsView view, std::map<TopicPartition, Offset> log_starts,
            std::function<void(service::GroupsView)> done);

 private:
  using Position = std::pair<TopicPartition, Offset>;
  struct Filling;
  void read(const Position& at, std::function<void()> done);
  void apply(service::GroupsView& view, const std::map<TopicPartition, Offset>& log_starts);

  static constexpr size_t kReadsMax = 64;  // at a time; the rest follow with the next view
  static constexpr Duration kWait = std::chrono::milliseconds(300);

  broker::Services& node_;
  PartitionClient partitions_;
  std::map<Position, WallMillis> known_;  // timestamps of the records at these offsets
  std::set<Position> reading_;
};

/// Timestamp of the first record at or after `offset` in fetched batches; compaction may have removed that very one.
std::optional<WallMillis> timestamp_at(const BufferChain& batches, Offset offset);

}  // namespace weir::broker
