#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "base/util/types.h"

namespace weir::log {

class PartitionLogImpl;

/// The logs that wait for a pass of compaction. Overdue logs go first, and then the dirtiest. But no log is overtaken
/// by one that became due more than `kOvertakenWithin` after it, so each gets its turn. Pure.
class CompactionQueue {
 public:
  static constexpr Duration kOvertakenWithin = std::chrono::minutes(2);
  struct Waiting {
    PartitionLogImpl* log = nullptr;
    MonoTime since{0};     // when it became due, or overdue
    bool overdue = false;  // by max.compaction.lag.ms
    double dirty_ratio = 0;
  };

  /// Adds the log of this number. One that waits already keeps its place, or moves up.
  void put(uint64_t number, Waiting waiting);
  void remove(uint64_t number);
  /// Precondition: a log waits.
  Waiting take_first();
  /// Returns the waiting logs, keyed by their number.
  const std::map<uint64_t, Waiting>& all() const { return waiting_; }

 private:
  std::map<uint64_t, Waiting> waiting_;
  std::map<uint64_t, MonoTime> turns_;  // by number
  std::set<std::pair<MonoTime, uint64_t>> order_;
};

}  // namespace weir::log
