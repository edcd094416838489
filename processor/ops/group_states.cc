#include "processor/ops/group_states.h"

#include <algorithm>

namespace weir::processor {

namespace {
constexpr size_t kGroupsPerPart = 1 << 14, kGroupsToSort = 1 << 16;
}  // namespace

uint64_t* GroupStates::fetch_or_add(GroupTable& table, std::string_view key, uint64_t hash) {
  table_bytes_ += static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
  uint64_t* s = table.insert(reinterpret_cast<const uint8_t*>(key.data()), key.size(), hash);
  table.marks(s) |= GroupTable::kChanged;
  if (table.on_disk.groups > 0) {
    std::string at = DiskState::table_prefix(table.on_disk.table), value;
    keys_.append_ordered(key, at);
    if (disk_->get(at, value)) {
      StateReader in(as_bytes(value));
      if (!aggregates_.load(s, in)) disk_->fail("a group cannot be read");
      table.marks(s) |= GroupTable::kOnDisk;
      return s;
    }
  }
  ++groups_;
  return s;
}

void GroupStates::write_back(GroupTable& table) {
  if (!disk_ || table.size() == 0) return;
  if (table.on_disk.table == 0) table.on_disk.table = disk_->new_table();
  const std::string prefix = DiskState::table_prefix(table.on_disk.table);
  struct Changed {
    size_t key_at, key_size;
    uint64_t* state;
  };
  std::vector<Changed> changed;
  std::string keys;
  StateWriter value;
  auto key_of = [&](const Changed& c) { return std::string_view(keys).substr(c.key_at, c.key_size); };
  for (size_t g = 0; g < table.size();) {
    // In the order of their keys, groups are written much faster.
    changed.clear(), keys.clear();
    for (; g < table.size() && changed.size() < kGroupsToSort; ++g) {
      uint64_t* s = table.state(g);
      if (!(table.marks(s) & GroupTable::kChanged)) continue;
      size_t at = keys.size();
      keys += prefix;
      keys_.append_ordered(table.key(s), keys);
      changed.push_back({at, keys.size() - at, s});
    }
    std::sort(changed.begin(), changed.end(),
              [&](const Changed& a, const Changed& b) { return key_of(a) < key_of(b); });
    for (const Changed& c : changed) {
      value.clear();
      aggregates_.save(c.state, value);
      disk_->put(key_of(c), as_string(value.bytes()));
      uint64_t& marks = table.marks(c.state);
      if (!(marks & GroupTable::kOnDisk)) ++table.on_disk.groups;
      marks = (marks & ~GroupTable::kChanged) | GroupTable::kOnDisk;
    }
  }
}

void GroupStates::evict(const std::vector<GroupTable*>& all) {
  for (GroupTable* table : all) {
    write_back(*table);
    release_all(*table);
    table->clear();
  }
  aggregates_.clear_dictionary();
}

/// Returns how many of the groups are not on disk.
int64_t GroupStates::release_all(GroupTable& table) {
  int64_t only_here = 0;
  for (size_t g = 0; g < table.size(); ++g) {
    uint64_t* s = table.state(g);
    if (!(table.marks(s) & GroupTable::kOnDisk)) ++only_here;
    table_bytes_ -= static_cast<int64_t>(GroupTable::cost(aggregates_.words(), table.key(s).size()));
    aggregates_.release(s);
  }
  return only_here;
}

void GroupStates::remove_if(GroupTable& table, const std::function<bool(const uint64_t*)>& gone) {
  GroupTable kept(aggregates_.words());
  for (size_t g = 0; g < table.size(); ++g) {
    uint64_t* state = table.state(g);
    const std::string_view key = table.key(state);
    if (gone(state)) {
      table_bytes_ -= static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
      --groups_;
      aggregates_.release(state);
      continue;
    }
    uint64_t* moved = kept.insert(reinterpret_cast<const uint8_t*>(key.data()), key.size(), GroupTable::hash_of(key));
    std::copy_n(state, aggregates_.words(), moved);
  }
  table = std::move(kept);
  if (table.size() == 0) return aggregates_.clear_dictionary();
  aggregates_.sweep_dictionary([&](const Aggregates::Visit& visit) {
    for (size_t g = 0; g < table.size(); ++g) visit(table.state(g));
  });
}

void GroupStates::drop(GroupTable& table) {
  groups_ -= release_all(table) + table.on_disk.groups;
  if (table.on_disk.table != 0) disk_->drop_table(table.on_disk.table);
}

void GroupStates::absorb(GroupTable& into, GroupTable& from) {
  for (size_t g = 0; g < from.size(); ++g) {
    const std::string_view key = from.key(from.state(g));
    const uint64_t hash = GroupTable::hash_of(key);
    uint64_t* known = into.find(reinterpret_cast<const uint8_t*>(key.data()), key.size(), hash);
    aggregates_.merge(known ? known : fetch_or_add(into, key, hash), from.state(g));
  }
  drop(from);
}

GroupTable GroupStates::merged(const std::vector<const GroupTable*>& tables) {
  // A table that grew while it gets groups by their hashes would have long runs of full slots.
  size_t most = 0;
  for (const GroupTable* t : tables) most = std::max(most, t->size());
  GroupTable out(aggregates_.words(), 2 * most);
  for (const GroupTable* t : tables) {
    t->each_by_hash([&](uint64_t hash, const uint64_t* from) {
      const std::string_view key = t->key(from);
      const auto* k = reinterpret_cast<const uint8_t*>(key.data());
      uint64_t* into = out.find(k, key.size(), hash);
      if (!into) into = out.insert(k, key.size(), hash);
      aggregates_.merge(into, from);
    });
  }
  return out;
}

void GroupStates::release(GroupTable& merged) {
  for (size_t g = 0; g < merged.size(); ++g) aggregates_.release(merged.state(g));
}

/// Groups never move in their table, so a part of a large one stays the same as long as its groups do.
void GroupStates::save(const GroupTable& table, StateWriter& out) const {
  if (disk_) {
    out.count(table.on_disk.table);
    out.count(static_cast<uint64_t>(table.on_disk.groups));
    return;
  }
  out.count(table.size());
  const bool large = table.size() >= kGroupsPerPart;
  for (size_t g = 0; g < table.size(); ++g) {
    if (large && g % kGroupsPerPart == 0)
      out.end_part();
    else
      out.may_end_part();
    const uint64_t* s = table.state(g);
    out.string(table.key(s));
    aggregates_.save(s, out);
  }
  if (large) out.end_part();
}

bool GroupStates::load(GroupTable& table, StateReader& in, StateVersion version) {
  if (disk_ && version != StateVersion::first) {
    table.on_disk.table = in.count(0);
    table.on_disk.groups = static_cast<int64_t>(in.count(0));
    disk_->know_table(table.on_disk.table);
    groups_ += table.on_disk.groups;
    return in.ok();
  }
  uint64_t groups = in.count(1);
  for (uint64_t g = 0; g < groups && in.ok(); ++g) {
    std::string_view key = in.string();
    if (!in.ok() || !keys_.valid(key)) return in.fail(), false;
    const auto* k = reinterpret_cast<const uint8_t*>(key.data());
    uint64_t hash = GroupTable::hash_of(k, key.size());
    if (table.find(k, key.size(), hash)) return in.fail(), false;
    table_bytes_ += static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
    ++groups_;
    uint64_t* state = table.insert(k, key.size(), hash);
    if (disk_) table.marks(state) |= GroupTable::kChanged;
    aggregates_.load(state, in, version);
  }
  return in.ok();
}

}  // namespace weir::processor
