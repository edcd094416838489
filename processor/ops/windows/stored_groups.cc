#include "processor/ops/windows/stored_groups.h"

#include <algorithm>

namespace weir::processor {

StoredGroups::StoredGroups(const std::vector<AggregateCall>& calls, const GroupKeyCodec& keys, DiskState& disk,
                           const std::vector<GroupTable::OnDisk>& tables, int64_t window_start, int64_t window_end,
                           const ExprPtr& time)
    : aggregates_(calls, true),
      keys_(keys),
      disk_(disk),
      results_(aggregates_, keys, time),
      window_start_(window_start),
      window_end_(window_end),
      merges_(tables.size() > 1),
      key_texts_(kBatchRows),
      states_(kBatchRows * aggregates_.words()),
      one_(aggregates_.words()) {
  for (const auto& [table, groups] : tables) {
    if (table == 0) continue;
    unread_ += groups;
    panes_.push_back(disk_.scan(table));
    if (panes_.back()->at_end()) panes_.pop_back();
  }
}

void StoredGroups::load(uint64_t* state, std::string_view value) {
  StateReader in(as_bytes(value));
  if (!aggregates_.load(state, in)) disk_.fail("a group cannot be read");
}

void StoredGroups::take_group(std::string& key, uint64_t* state) {
  constexpr size_t kPrefix = 8;  // the table
  auto group_of = [](const auto& pane) { return pane->key().substr(kPrefix); };
  ordered_ = group_of(*std::min_element(panes_.begin(), panes_.end(),
                                        [&](const auto& a, const auto& b) { return group_of(a) < group_of(b); }));
  if (!keys_.from_ordered(ordered_, key)) disk_.fail("a key cannot be read");
  bool ended = false;
  for (auto& pane : panes_) {
    if (group_of(pane) != ordered_) continue;
    if (merges_) {
      std::fill(one_.begin(), one_.end(), 0);
      load(one_.data(), pane->value());
      aggregates_.merge(state, one_.data());
      aggregates_.release(one_.data());
    } else {
      load(state, pane->value());
    }
    pane->next();
    --unread_;
    ended |= pane->at_end();
  }
  if (ended) std::erase_if(panes_, [](const auto& pane) { return pane->at_end(); });
}

bool StoredGroups::next(const ResultRows::Emit& emit) {
  std::vector<ResultRows::Group> groups;
  std::fill(states_.begin(), states_.end(), 0);
  while (groups.size() < kBatchRows && !panes_.empty() && disk_.status()) {
    size_t n = groups.size();
    uint64_t* state = states_.data() + n * aggregates_.words();
    take_group(key_texts_[n], state);
    groups.push_back({key_texts_[n], state});
  }
  // An iterator of RocksDB 7.8 may pass over a damaged file without an error.
  if (panes_.empty() && unread_ > 0 && disk_.status()) disk_.fail("groups are missing");
  if (groups.empty()) return false;
  if (disk_.status()) results_.emit(window_start_, window_end_, groups, emit);
  for (const ResultRows::Group& g : groups) aggregates_.release(const_cast<uint64_t*>(g.state));
  aggregates_.clear_dictionary();
  return disk_.status().ok() && !panes_.empty();
}

}  // namespace weir::processor
