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
/// is read from the log, once for each committed offset. Markers and aborted records do not count, because consumers
/// need not commit past them. Lives on the shard's thread.
class LagTimes {
 public:
  explicit LagTimes(broker::Services& node) : node_(node), partitions_(node) {}

  /// Sets each lag_ms of `view` that can be found within kWait, then calls `done`. It is 0 only if no record waits,
  /// and then the lag in records becomes 0, too.
  void fill(service::GroupsView view, std::function<void(service::GroupsView)> done);

 private:
  using Position = std::pair<TopicPartition, Offset>;
  struct Search {
    std::optional<WallMillis> found;
    Offset next = 0;  // there is no record before it
  };
  struct Filling;
  void read(const Position& at, Offset from, bool committed_only, std::function<void()> done);
  void apply(service::GroupsView& view);

  static constexpr size_t kReadsMax = 64;  // at a time; the rest follow with the next view
  static constexpr size_t kReadBytes = 16 << 10;
  static constexpr Duration kWait = std::chrono::milliseconds(300);

  broker::Services& node_;
  PartitionClient partitions_;
  std::map<Position, Search> searches_;  // for the first record from these offsets on
  std::set<Position> reading_;
};

}  // namespace weir::broker
