#pragma once
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/util/huge_pages.h"
#include "base/util/prefetch.h"
#include "base/util/short_bytes.h"
#include "processor/expr/arena.h"
#include "processor/expr/vector.h"

namespace weir::processor {

/// A hash table from key bytes to group states: open addressing over (hash, state pointer). A state is `words` 64-bit
/// words, initially zero, followed by the key, all in one arena. State pointers stay valid as long as the table. Does
/// not own what the words point to.
class GroupTable {
 public:
  /// `groups`: how many it will probably have.
  explicit GroupTable(size_t words, size_t groups = 0);

  static uint64_t hash_of(const uint8_t* key, size_t size);
  static uint64_t hash_of(std::string_view key) {
    return hash_of(reinterpret_cast<const uint8_t*>(key.data()), key.size());
  }
  /// `keys` and `hashes` are by row.
  static void hash_all(const std::string_view* keys, Selection rows, uint64_t* hashes);
  /// The state of the group, or null if there is none.
  uint64_t* find(const uint8_t* k, size_t size, uint64_t hash) const {
    const size_t mask = slots_.size() - 1;
    for (size_t i = hash & mask; slots_[i].state; i = (i + 1) & mask) {
      if (slots_[i].hash != hash) continue;
      const std::string_view have = key(slots_[i].state);
      if (have.size() == size && equal_bytes(have.data(), k, size)) return slots_[i].state;
    }
    return nullptr;
  }
  uint64_t* insert(const uint8_t* key, size_t size, uint64_t hash);
  /// Up to so many groups fit into the processor's cache, and need no prefetch.
  static constexpr int kGroupsInCache = 1024;
  /// Prefetch for a later find(): call expect() first, and expect_state() a few rows later.
  void expect(uint64_t hash) const { prefetch(&slots_[hash & (slots_.size() - 1)]); }
  void expect_state(uint64_t hash) const { prefetch(slots_[hash & (slots_.size() - 1)].state); }

  size_t size() const { return groups_.size(); }
  uint64_t* state(size_t i) const { return groups_[i]; }
  /// Calls `f` with the hash and state of each group, in an order in which another table finds them quickly.
  template <class F>
  void each_by_hash(F&& f) const {
    constexpr size_t kAhead = 16;
    for (size_t i = 0; i < slots_.size(); ++i) {
      if (i + kAhead < slots_.size()) prefetch(slots_[i + kAhead].state);
      if (slots_[i].state) f(slots_[i].hash, static_cast<const uint64_t*>(slots_[i].state));
    }
  }
  std::string_view key(const uint64_t* state) const {
    return {reinterpret_cast<const char*>(state + words_ + 1), static_cast<size_t>(state[words_] & ~kMarks)};
  }
  /// Forgets all groups and frees their memory.
  void clear();

  /// What GroupStates knows about a table of which groups may be on disk.
  struct OnDisk {
    uint64_t table = 0;  // its number there; 0: none
    int64_t groups = 0;  // that are there; they may also be here
  };
  OnDisk on_disk;
  static constexpr uint64_t kChanged = uint64_t{1} << 63;  // differs from the group on disk
  static constexpr uint64_t kOnDisk = uint64_t{1} << 62;
  uint64_t& marks(uint64_t* state) const { return state[words_]; }

  /// Estimated bytes of a group, for the memory budget; the same on every machine and after every restart.
  static size_t cost(size_t words, size_t key_size) { return (words + 1) * 8 + ((key_size + 7) & ~size_t{7}) + 40; }

 private:
  static constexpr uint64_t kMarks = kChanged | kOnDisk;  // in the word with the size of the key
  struct Slot {
    uint64_t hash;
    uint64_t* state;  // null: free
  };
  void grow();

  size_t words_;
  huge_pages::Vector<Slot> slots_;
  std::vector<uint64_t*> groups_;  // in order of insertion
  Arena arena_;
};

}  // namespace weir::processor
