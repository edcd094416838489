#pragma once
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/util/huge_pages.h"
#include "base/util/prefetch.h"
#include "base/util/short_bytes.h"
#include "processor/ops/operator.h"

/// The sessions of SessionAggregate in memory. A key, its sessions and their states are one block, because
/// every pointer that has to be followed costs another cache miss.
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

/// The groups of a session, each key once. Trivially copyable, as sessions move: its owner has to take() all groups.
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
      index_ = new Index;
      for (SessionGroup* g = first_; g; g = g->next) index_->emplace(g->key(), g);
    }
  }
  /// Takes all groups out, one by one, until null; nothing else may be called from the first on.
  SessionGroup* take() {
    delete std::exchange(index_, nullptr);
    SessionGroup* group = first_;
    if (group) first_ = group->next;
    return group;
  }

 private:
  static constexpr size_t kSearched = 8;                              // without an index
  using Index = std::unordered_map<std::string_view, SessionGroup*>;  // never iterated

  SessionGroup* first_ = nullptr;
  size_t count_ = 0;
  Index* index_ = nullptr;
};

/// A start that a session has had, and its partition's watermark at that time.
struct SessionReach {
  int64_t start = 0, watermark = 0;
  SessionReach* earlier = nullptr;  // with a greater start and a smaller watermark
};

/// A session of one lane, followed by its state or, if it can have several groups, by a pointer to them.
struct Session {
  int64_t end = 0, lane = 0;     // lane: the partition
  SessionReach reach{};          // the last one, whose start is the session's
  int64_t ends_max = INT64_MIN;  // neither this session nor one before it in its key's array ends later

  static size_t bytes(size_t words) { return sizeof(Session) + words * 8; }
  int64_t start() const { return reach.start; }
  uint64_t* words() { return reinterpret_cast<uint64_t*>(this + 1); }
  const uint64_t* words() const { return reinterpret_cast<const uint64_t*>(this + 1); }
};

/// A PARTITION BY key, followed by its name and by an array of its sessions, in no particular order.
struct SessionKey {
  uint32_t name_size = 0;
  uint32_t stride = 0;  // Session::bytes()
  uint32_t count = 0, capacity = 0;
  uint32_t batch = 0;  // the last one with a row of this key
  bool united = true;  // all sessions are known to become one

  static size_t sessions_at(size_t name_size) { return (sizeof(SessionKey) + name_size + 7) & ~size_t{7}; }
  size_t bytes(size_t sessions) const { return sessions_at(name_size) + sessions * stride; }
  std::string_view name() const { return {reinterpret_cast<const char*>(this + 1), name_size}; }
  Session& at(size_t i) { return *reinterpret_cast<Session*>(reinterpret_cast<uint8_t*>(this) + bytes(i)); }
  template <class F>
  void each(F&& f) {
    for (size_t i = 0; i < count; ++i) f(at(i));
  }
  /// No session before this place ends at `time` or later. Rows come roughly in order, so few sessions follow it.
  size_t first_reaching(int64_t time) {
    size_t first = count;
    while (first > 0 && at(first - 1).ends_max >= time) --first;
    return first;
  }
  /// To be called for a session that is new or has grown.
  void note_end(Session& session) {
    size_t i = count - 1;
    for (; &at(i) != &session; --i) at(i).ends_max = std::max(at(i).ends_max, session.end);
    session.ends_max = std::max({session.ends_max, session.end, i > 0 ? at(i - 1).ends_max : INT64_MIN});
  }
  /// Closes the gaps of the sessions for which `gone` returns true.
  template <class F>
  void erase_if(F&& gone) {
    size_t kept = 0;
    for (size_t i = 0; i < count; ++i)
      if (!gone(at(i)) && kept++ != i) std::memcpy(static_cast<void*>(&at(kept - 1)), &at(i), stride);
    count = static_cast<uint32_t>(kept);
  }
};

/// Finds keys by their names: a hash table with open addressing and without marks for what was erased.
class SessionKeys {
 public:
  /// It moves when keys are inserted or erased.
  struct Slot {
    uint32_t hash = 0;
    uint32_t bytes = 0;              // of the key's block that are in use, for prefetching
    SessionKey* key = nullptr;       // null: the slot is free
    int64_t due = kEndOfInput;       // no session of the key is over before
    int64_t expected = kEndOfInput;  // when the key will be looked at; not later than `due`
  };
  SessionKeys() : slots_(64) {}

  /// Calls `f(0)` … `f(count - 1)`, each after the slot and the key of `hash(i)` have been prefetched. The prefetches
  /// are spread between the calls, because the processor drops most of a burst. For keys due after `due_max`, only the
  /// slot is prefetched.
  template <class Hash, class F>
  void with_prefetch(size_t count, int64_t due_max, Hash&& hash, F&& f) const {
    constexpr size_t kAhead = 6;
    for (size_t i = 0; i < count + 2 * kAhead; ++i) {
      if (i < count) prefetch(&slots_[hash(i) & mask()]), prefetch(&slots_[hash(i) & mask()] + 2);
      if (i - kAhead < count) prefetch_key(hash(i - kAhead), due_max);
      if (i - 2 * kAhead < count) f(i - 2 * kAhead);
    }
  }
  /// The slot of the key; null if there is none.
  Slot* find(std::string_view name, uint32_t hash) {
    for (size_t i = hash & mask(); slots_[i].key; i = (i + 1) & mask()) {
      if (slots_[i].hash != hash) continue;
      const std::string_view have = slots_[i].key->name();
      if (have.size() == name.size() && equal_bytes(have.data(), name.data(), name.size())) return &slots_[i];
    }
    return nullptr;
  }
  /// A slot for a key that has none yet.
  Slot& insert(SessionKey* key, uint32_t hash) {
    if (++size_ * 2 > slots_.size()) {
      huge_pages::Vector<Slot> old(slots_.size() * 2);
      old.swap(slots_);
      for (const Slot& s : old)
        if (s.key) put(s);
    }
    return put({hash, 0, key});
  }
  /// Calls `f` with the slots of this hash that are expected at `time`, and erases those for which it returns false.
  template <class F>
  void wake(uint32_t hash, int64_t time, F&& f) {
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
  void prefetch_key(uint32_t hash, int64_t due_max) const {
    constexpr uint32_t kLineBytes = 64, kBytesMax = 8 * kLineBytes;
    size_t i = hash & mask();
    while (slots_[i].key && slots_[i].hash != hash) i = (i + 1) & mask();
    if (!slots_[i].key || slots_[i].due > due_max) return;
    // The line behind the last session is where the next one goes.
    const auto* block = reinterpret_cast<const uint8_t*>(slots_[i].key);
    for (uint32_t at = 0, end = std::min(slots_[i].bytes + kLineBytes, kBytesMax); at < end; at += kLineBytes)
      prefetch(block + at);
  }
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
