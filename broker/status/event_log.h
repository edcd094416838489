#pragma once
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "base/service/backend.h"
#include "base/util/topic_partition.h"

namespace weir::broker {

/// What happened in the cluster, as lines for people. One cause is one line: when a thousand partitions change their
/// leader, that is "1000 partitions of …: leader 3 → 1" and not a thousand lines that displace all others. Events of
/// partitions are kept apart from those of the cluster, topics and jobs, so that neither evicts the other. Pure: time
/// comes in as a parameter. Lives on the shard's thread.
class EventLog {
 public:
  explicit EventLog(size_t kept_max = 150) : kept_max_(kept_max) {}

  void add(service::EventView event);  // `seq` is set here
  /// Adds a change of a partition, such as "leader 3 → 1". It joins the line of the same change, if that is not older
  /// than kJoinMs.
  void add_partition(WallMillis now, service::EventKind kind, const std::string& change, const TopicPartition& tp);

  /// Oldest first.
  std::vector<service::EventView> events() const;

  static constexpr WallMillis kJoinMs = 5000;

 private:
  struct Shared {  // a line for partitions, and what it was made from
    service::EventView view;
    std::string change;
    size_t partitions = 0;
    std::set<std::string> topics;
  };
  size_t kept_max_;
  uint64_t next_seq_ = 1;
  std::deque<service::EventView> single_;
  std::deque<Shared> shared_;
};

}  // namespace weir::broker
