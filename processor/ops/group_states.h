#pragma once
#include "processor/keys/group_key.h"
#include "processor/keys/group_table.h"
#include "processor/ops/aggregates.h"
#include "processor/state/disk_state.h"

namespace weir::processor {

/// The aggregates of groups in any number of tables, within one memory budget. With a disk, groups beyond the budget go
/// there and come back when they get another row. So each group's rows are added to one state one after the other, as
/// in memory, and the results are the same to the last bit.
class GroupStates {
 public:
  /// `keys` and `disk`, which may be null, must outlive it.
  GroupStates(std::vector<AggregateCall> calls, const GroupKeyCodec& keys, int64_t bytes_max, DiskState* disk = nullptr)
      : aggregates_(std::move(calls), disk != nullptr), keys_(keys), bytes_max_(bytes_max), disk_(disk) {}

  Aggregates& aggregates() { return aggregates_; }
  const Aggregates& aggregates() const { return aggregates_; }
  int64_t groups() const { return groups_; }
  int64_t bytes() const { return table_bytes_ + aggregates_.external_bytes(); }

  /// The state of a group, which is added if it is new; null if the budget is exhausted and there is no disk.
  uint64_t* find_or_add(GroupTable& table, std::string_view key) {
    return find_or_add(table, key, GroupTable::hash_of(key));
  }
  [[gnu::always_inline]] uint64_t* find_or_add(GroupTable& table, std::string_view key, uint64_t hash) {
    const auto* k = reinterpret_cast<const uint8_t*>(key.data());
    uint64_t* s = table.find(k, key.size(), hash);
    if (disk_) return s ? (table.marks(s) |= GroupTable::kChanged, s) : fetch_or_add(table, key, hash);
    if (s) return s;
    int64_t cost = static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
    if (bytes() + cost > bytes_max_) return nullptr;
    table_bytes_ += cost;
    ++groups_;
    return table.insert(k, key.size(), hash);
  }
  /// True when groups must go to disk, with evict(). Adding groups may exceed the budget by those of a batch.
  bool over_budget() const { return disk_ && bytes() > bytes_max_; }
  /// Moves all groups to disk, and frees their memory. `all` are all tables of these states.
  void evict(const std::vector<GroupTable*>& all);
  /// Writes the changed groups of a table to disk, if there is one, and keeps them in memory, too. save() needs that.
  void write_back(GroupTable& table);

  /// Removes the groups for which `gone` is true, and moves the others. `table` is the only one, and not on a disk.
  void remove_if(GroupTable& table, const std::function<bool(const uint64_t*)>& gone);
  /// Frees what the states of a table hold, and what they cost.
  void drop(GroupTable& table);
  /// Merges the groups of `from` into another table, and drops them. That needs no more memory. Only without a disk.
  void absorb(GroupTable& into, GroupTable& from);

  /// Merges the groups of several tables for a moment: beyond the budget, and until release().
  GroupTable merged(const std::vector<const GroupTable*>& tables);
  void release(GroupTable& merged);

  void save(const GroupTable& table, StateWriter& out) const;
  /// Needs an empty table. False if the bytes are invalid. The first version has all groups in these bytes, even if
  /// there is a disk: they are loaded into memory, whatever the budget.
  bool load(GroupTable& table, StateReader& in, StateVersion version = StateVersion::current);

 private:
  uint64_t* fetch_or_add(GroupTable& table, std::string_view key, uint64_t hash);
  int64_t release_all(GroupTable& table);

  Aggregates aggregates_;
  const GroupKeyCodec& keys_;
  int64_t bytes_max_;
  DiskState* disk_;
  int64_t groups_ = 0, table_bytes_ = 0;
};

}  // namespace weir::processor
