#pragma once
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace weir::processor {

/// Lets partitions take turns to fetch, so that what a job or SELECT reads ahead does not grow with their number. A
/// partition's bytes count from its fetch until the core takes them. Pure.
class FetchTurns {
 public:
  /// An input, and a partition of it.
  using Key = std::pair<size_t, size_t>;

  /// The partition wants to fetch. If it is waiting already, it keeps its place.
  void add(Key partition);
  /// The partition that has waited longest, if `bytes` more fit into `limit` or nothing counts. They then count for it.
  std::optional<Key> next(size_t bytes, size_t limit);
  /// Replaces what counts for the partition.
  void count(Key partition, size_t bytes);
  /// Counts nothing for any partition: those that had their turn may wait for something else without end.
  void forget_bytes();

  bool has_waiting() const { return !order_.empty(); }
  size_t bytes() const { return all_bytes_; }

 private:
  std::deque<Key> order_;
  std::set<Key> waiting_;
  std::map<Key, size_t> bytes_;
  size_t all_bytes_ = 0;
};

}  // namespace weir::processor
