#include "processor/ops/result_rows.h"

#include <algorithm>

#include "processor/keys/group_table.h"
#include "processor/plan/plan.h"

namespace weir::processor {

ResultRows::ResultRows(const Aggregates& aggregates, const GroupKeyCodec& keys, const ExprPtr& time, Type window)
    : aggregates_(aggregates), keys_(keys), key_hash_(kBatchRows) {
  for (Type t : {window, window, time ? Type{time->type.kind, 3} : kTimestamp3}) columns_.emplace_back(t);
  for (Type t : keys.types()) columns_.emplace_back(t);
  for (size_t a = 0; a < aggregates.size(); ++a) columns_.emplace_back(aggregates.call(a).type);
}

template <class T, class Key>
void ResultRows::sort_by_key(T* items, size_t n, Key key) {
  if (n < 2) return;
  places_.clear();
  for (size_t i = 0; i < n; ++i) places_.push_back({keys_.prefix(key(items[i])), i});
  std::sort(places_.begin(), places_.end(), [&](const Place& a, const Place& b) {
    stop_if_overdue();
    return a.prefix != b.prefix ? a.prefix < b.prefix : keys_.less(key(items[a.index]), key(items[b.index]));
  });
  const std::vector<T> all(items, items + n);
  for (size_t i = 0; i < n; ++i) items[i] = all[places_[i].index];
}

void ResultRows::emit(int64_t window_start, int64_t window_end, std::vector<Group> groups, const Emit& emit) {
  sort_by_key(groups.data(), groups.size(), [](const Group& g) { return g.key; });
  for (const Group& group : groups)
    if (put(window_start, window_end, group)) emit(take());
  if (size_ > 0) emit(take());
}

void ResultRows::sort(WindowGroup* groups, size_t n) {
  sort_by_key(groups, n, [](const WindowGroup& g) { return g.group.key; });
}

void ResultRows::emit(const std::vector<WindowGroup>& groups, const Emit& emit) {
  constexpr size_t kAhead = 8;
  for (size_t i = 0; i < groups.size(); ++i) {
    if (i + kAhead < groups.size())
      prefetch(groups[i + kAhead].group.key.data()), prefetch(groups[i + kAhead].group.state);
    if (put(groups[i].window_start, groups[i].window_end, groups[i].group)) emit(take());
  }
  if (size_ > 0) emit(take());
}

bool ResultRows::put(int64_t window_start, int64_t window_end, const Group& group) {
  const size_t i = size_++;
  columns_[kWindowStartColumn].ints[i] = window_start;
  columns_[kWindowEndColumn].ints[i] = window_end;
  columns_[kWindowTimeColumn].ints[i] = window_end - 1;
  keys_.decode(group.key, columns_, kFirstKeyColumn, i);
  key_hash_[i] = GroupTable::hash_of(group.key);
  const size_t first_aggregate = kFirstKeyColumn + keys_.types().size();
  for (size_t a = 0; a < aggregates_.size(); ++a) aggregates_.finish(a, group.state, columns_[first_aggregate + a], i);
  for (const size_t a : unknown_) columns_[first_aggregate + a].null[i] = 1;
  return size_ == kBatchRows;
}

RowBatch ResultRows::take() {
  RowBatch rows;
  rows.columns.at.reserve(columns_.size());
  for (const Vector& v : columns_) rows.columns.at.push_back(&v);
  rows.size = size_;
  rows.rows = {nullptr, size_};
  rows.key_hash = key_hash_.data();
  rows.time_ms = columns_[kWindowEndColumn].ints.data();
  size_ = 0;
  return rows;
}

}  // namespace weir::processor
