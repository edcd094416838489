#pragma once
#include <string>
#include <vector>

#include "processor/keys/group_table.h"
#include "processor/ops/result_rows.h"
#include "processor/state/disk_state.h"

namespace weir::processor {

/// The groups of a closed window that GroupStates has written to disk: merges them from several tables, in the order of
/// their keys, a batch at a time. Gives the same rows as merging in memory.
class StoredGroups {
 public:
  /// Calls, keys and disk are those of the GroupStates. `tables` are by pane, with 0 for one that has no groups. `time`
  /// as for ResultRows.
  StoredGroups(const std::vector<AggregateCall>& calls, const GroupKeyCodec& keys, DiskState& disk,
               const std::vector<GroupTable::OnDisk>& tables, int64_t window_start, int64_t window_end,
               const ExprPtr& time = nullptr);

  /// Emits the next batch of rows; false if there are no more.
  bool next(const ResultRows::Emit& emit);

 private:
  void load(uint64_t* state, std::string_view value);
  /// Merges the group with the smallest key into a zeroed state.
  void take_group(std::string& key, uint64_t* state);

  Aggregates aggregates_;  // of the current batch only
  const GroupKeyCodec& keys_;
  DiskState& disk_;
  ResultRows results_;
  int64_t window_start_, window_end_;
  std::vector<std::unique_ptr<DiskState::Cursor>> panes_;  // that have more groups
  bool merges_;                                            // there are several panes
  std::vector<std::string> key_texts_;
  std::vector<uint64_t> states_;
  std::vector<uint64_t> one_;  // the state of one pane
  std::string ordered_;
  int64_t unread_ = 0;  // groups of all panes
};

}  // namespace weir::processor
