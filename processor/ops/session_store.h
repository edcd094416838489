#pragma once
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>

#include "base/util/huge_pages.h"
#include "processor/ops/operator.h"
#include "processor/ops/short_bytes.h"

/// The sessions of SessionAggregate in memory. Most keys have one or two sessions, so a key, its first session and that
/// session's state are one block: whatever is elsewhere costs another wait for the memory.
namespace weir::processor {

/// One of several groups of a session: a grouping key and its state, which follow it.
struct SessionGroup {
  SessionGroup* next;
  uint32_t key_size;
  uint32_t words;

  static size_t bytes(size_t words, size_t key_size) { return sizeof(SessionGroup) + words * 8 + key_size; }
  uint64_t* state() { return reinterpret_cast<uint64_t*>(this + 1); }
  const uint64_t* state() const { return reinterpret_cast<const uint64_t*>(this + 1); }
  std::string_view key() const { return {reinterpret_cast<const char*>(state() + words), key_size}; }
};

/// The groups of a session, each key once.
class SessionGroups {
 public:
  SessionGroup* first() const { return first_; }
  SessionGroup* find(std::string_view key) const {
    if (index_) {
      auto it = index_->find(key);
      return it == index_->end() ? nullptr : it->second;
    }
    for (SessionGroup* g = first_; g; g = g->next)
      if (g->key() == key) return g;
    return nullptr;
  }
  void add(SessionGroup* group) {
    group->next = first_;
    first_ = group;
    if (index_) {
      index_->emplace(group->key(), group);
    } else if (++count_ > kSearched) {
      index_ = std::make_unique<Index>();
      for (SessionGroup* g = first_; g; g = g->next) index_->emplace(g->key(), g);
    }
  }
  /// Takes all groups out, one by one, until null; nothing else may be called from the first on.
  SessionGroup* take() {
    SessionGroup* group = first_;
    if (group) first_ = group->next;
    return group;
  }

 private:
  static constexpr size_t kSearched = 8;                              // without an index
  using Index = std::unordered_map<std::string_view, SessionGroup*>;  // never iterated

  SessionGroup* first_ = nullptr;
  size_t count_ = 0;
  std::unique_ptr<Index> index_;
};

/// A start that a session has had, and its partition's watermark at that time.
struct SessionReach {
  int64_t start = 0, watermark = 0;
  SessionReach* earlier = nullptr;  // with a greater start and a smaller watermark
};

/// A session of one lane, followed by its state or, if it can have several groups, by a pointer to them.
struct Session {
  Session* next = nullptr;    // of the same key
  int64_t end = 0, lane = 0;  // lane: the partition
  SessionReach reach{};       // the last one, whose start is the session's

  static size_t bytes(size_t words) { return sizeof(Session) + words * 8; }
  int64_t start() const { return reach.start; }
  uint64_t* words() { return reinterpret_cast<uint64_t*>(this + 1); }
  const uint64_t* words() const { return reinterpret_cast<const uint64_t*>(this + 1); }
};

/// A PARTITION BY key with its sessions, followed by its name and by room for one of them.
struct SessionKey {
  Session* first = nullptr;  // of those that are not over
  uint32_t name_size = 0;
  uint32_t room_taken : 1 = 0;
  uint32_t over : 31 = 0;  // sessions whose rows are still to be sent

  static size_t room_at(size_t name_size) { return (sizeof(SessionKey) + name_size + 7) & ~size_t{7}; }
  static size_t bytes(size_t words, size_t name_size) { return room_at(name_size) + Session::bytes(words); }
  std::string_view name() const { return {reinterpret_cast<const char*>(this + 1), name_size}; }
  void* room() { return reinterpret_cast<uint8_t*>(this) + room_at(name_size); }
};

/// Finds keys by their names: a hash table with open addressing and without marks for what was erased.
class SessionKeys {
 public:
  /// It moves when keys are inserted or erased.
  struct Slot {
    uint64_t hash = 0;
    SessionKey* key = nullptr;       // null: the slot is free
    int64_t due = kEndOfInput;       // no session of the key is over before
    int64_t expected = kEndOfInput;  // when the key will be looked at; not later than `due`
  };
  SessionKeys() : slots_(64) {}

  static constexpr size_t kPrefetchedMax = 64;
  /// Prefetches the slots, keys and sessions of up to kPrefetchedMax hashes, one level at a time, so that the cache
  /// misses overlap. For keys due after `due_max`, only the slot is prefetched.
  void prefetch_keys(const uint64_t* hashes, size_t count, int64_t due_max = kEndOfInput) const;
  /// The slot of the key; null if there is none.
  Slot* find(std::string_view name, uint64_t hash) {
    for (size_t i = hash & mask(); slots_[i].key; i = (i + 1) & mask()) {
      if (slots_[i].hash != hash) continue;
      const std::string_view have = slots_[i].key->name();
      if (have.size() == name.size() && equal_bytes(have.data(), name.data(), name.size())) return &slots_[i];
    }
    return nullptr;
  }
  /// A slot for a key that has none yet.
  Slot& insert(SessionKey* key, uint64_t hash) {
    if (++size_ * 2 > slots_.size()) {
      huge_pages::Vector<Slot> old(slots_.size() * 2);
      old.swap(slots_);
      for (const Slot& s : old)
        if (s.key) put(s);
    }
    return put({hash, key});
  }
  /// Calls `f` with the slots of this hash that are expected at `time`, and erases those for which it returns false.
  template <class F>
  void wake(uint64_t hash, int64_t time, F&& f) {
    for (size_t i = hash & mask(); slots_[i].key;) {
      if (slots_[i].hash == hash && slots_[i].expected == time && !f(slots_[i]))
        erase(i);  // another slot may have moved here
      else
        i = (i + 1) & mask();
    }
  }
  /// In no particular order.
  template <class F>
  void each(F&& f) const {
    for (const Slot& s : slots_)
      if (s.key) f(*s.key);
  }

 private:
  size_t mask() const { return slots_.size() - 1; }
  Slot& put(const Slot& slot) {
    size_t i = slot.hash & mask();
    while (slots_[i].key) i = (i + 1) & mask();
    return slots_[i] = slot;
  }
  void erase(size_t hole) {
    // Whatever would no longer be found behind the hole moves into it.
    for (size_t i = (hole + 1) & mask(); slots_[i].key; i = (i + 1) & mask()) {
      const size_t home = slots_[i].hash & mask();
      if (((i - home) & mask()) < ((i - hole) & mask())) continue;
      slots_[hole] = slots_[i];
      hole = i;
    }
    slots_[hole] = {};
    --size_;
  }

  huge_pages::Vector<Slot> slots_;
  size_t size_ = 0;
};

}  // namespace weir::processor
