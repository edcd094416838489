#pragma once
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "processor/keys/group_table.h"

namespace weir::processor {

/// A GroupTable whose states are containers. An empty one counts as absent. References stay valid until sweep().
template <class Value>
class KeyMap {
  static_assert(alignof(Value) <= alignof(uint64_t));

 public:
  KeyMap() = default;
  KeyMap(const KeyMap&) = delete;
  KeyMap& operator=(const KeyMap&) = delete;
  ~KeyMap() {
    for (size_t g = 0; g < table_.size(); ++g) std::destroy_at(&at(g));
  }

  /// For prefetches.
  const GroupTable& table() const { return table_; }
  Value* find(std::string_view key, uint64_t hash) {
    return reinterpret_cast<Value*>(table_.find(bytes_of(key), key.size(), hash));
  }
  Value& find_or_add(std::string_view key, uint64_t hash) {
    if (Value* known = find(key, hash)) return *known;
    return *std::construct_at(reinterpret_cast<Value*>(table_.insert(bytes_of(key), key.size(), hash)));
  }
  /// Calls `f` with the key and each value that is not empty, in the order in which the keys were added.
  template <class F>
  void each(F&& f) const {
    for (size_t g = 0; g < table_.size(); ++g)
      if (Value& value = at(g); !value.empty()) f(table_.key(table_.state(g)), value);
  }

  void note_emptied() { ++emptied_; }
  /// Frees the empty values if they may be half of all.
  void sweep() {
    if (2 * emptied_ <= table_.size()) return;
    KeyMap rest;
    // All keys come first, so that a failed allocation loses no value.
    each([&](std::string_view key, const Value&) { rest.find_or_add(key, GroupTable::hash_of(key)); });
    size_t next = 0;
    each([&](std::string_view, Value& value) { rest.at(next++) = std::move(value); });
    std::swap(table_, rest.table_);
    emptied_ = 0;
  }

 private:
  static const uint8_t* bytes_of(std::string_view key) { return reinterpret_cast<const uint8_t*>(key.data()); }
  Value& at(size_t g) const { return *reinterpret_cast<Value*>(table_.state(g)); }

  GroupTable table_{(sizeof(Value) + sizeof(uint64_t) - 1) / sizeof(uint64_t)};
  size_t emptied_ = 0;
};

}  // namespace weir::processor
