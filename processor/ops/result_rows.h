#pragma once
#include <functional>
#include <string_view>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/aggregates.h"
#include "processor/ops/operator.h"

namespace weir::processor {

/// Turns the groups of a closed window into rows, in key order: window_start, window_end, window_time, the keys and the
/// finished aggregates (plan.h).
class ResultRows {
 public:
  struct Group {
    std::string_view key;
    const uint64_t* state;
  };
  /// A group of one of several windows.
  struct WindowGroup {
    int64_t window_start, window_end;
    Group group;
  };
  using Emit = std::function<void(const RowBatch&)>;

  /// `time`: the event time of the grouped rows, whose type window_time has; null for TIMESTAMP(3). `window`: the type
  /// of window_start and window_end.
  ResultRows(const Aggregates& aggregates, const GroupKeyCodec& keys, const ExprPtr& time = nullptr,
             Type window = kTimestamp3);

  /// From here on, these aggregates are NULL.
  void set_unknown(std::vector<size_t> aggregates) { unknown_ = std::move(aggregates); }
  /// Calls `emit` with batches of up to kBatchRows rows. They point into the groups.
  void emit(int64_t window_start, int64_t window_end, std::vector<Group> groups, const Emit& emit);
  /// The same for groups of any windows, in the order in which they come.
  void emit(const std::vector<WindowGroup>& groups, const Emit& emit);
  /// Brings groups of one window into key order.
  void sort(WindowGroup* groups, size_t n);

 private:
  struct Place {
    uint64_t prefix;
    size_t index;
  };
  /// `key` gives the key of an item.
  template <class T, class Key>
  void sort_by_key(T* items, size_t n, Key key);
  /// True if the batch is full and has to be taken.
  bool put(int64_t window_start, int64_t window_end, const Group& group);
  RowBatch take();

  const Aggregates& aggregates_;
  const GroupKeyCodec& keys_;
  std::vector<Vector> columns_;
  std::vector<uint64_t> key_hash_;
  std::vector<Place> places_;
  std::vector<size_t> unknown_;
  size_t size_ = 0;  // rows that were not taken yet
};

}  // namespace weir::processor
