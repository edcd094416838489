#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/util/codec.h"

namespace weir::processor {

/// When each key of an operator's state was last written, for 'table.exec.state.ttl'. The operator chooses the keys.
class KeyAges {
 public:
  /// The times by which all keys of a job age.
  struct Times {
    int64_t now = 0;
    int64_t expired = INT64_MIN;  // keys that were last written at or before it
  };
  /// `times` must outlive it.
  explicit KeyAges(const Times& times) : times_(times) {}

  void touch(std::string_view key);
  void forget(std::string_view key);
  [[nodiscard]] bool has(std::string_view key) const { return ages_.contains(key); }
  /// Whether the operator has to remove the key. One without an age, from an older release, begins to age.
  bool expired(std::string_view key);
  /// Forgets the keys that have expired.
  void drop_expired();
  /// No key was last written before this time; INT64_MAX if there is none.
  [[nodiscard]] int64_t oldest() const { return oldest_; }

  /// Lets keys whose time lies ahead count as written now. Returns the time of the newest key, or INT64_MIN.
  int64_t pull_back(int64_t now);

  /// A flag that stays with a key as long as it lives.
  void mark(std::string_view key);
  [[nodiscard]] bool is_marked(std::string_view key) const;

  [[nodiscard]] int64_t bytes() const { return bytes_; }
  /// `lag_ms` is added to the times.
  void save(StateWriter& out, int64_t lag_ms) const;
  void load(StateReader& in);

 private:
  struct Age {
    int64_t written = 0;
    bool marked = false;
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view key) const { return std::hash<std::string_view>{}(key); }
  };
  static int64_t cost(std::string_view key) { return static_cast<int64_t>(key.size()) + 80; }
  Age& find_or_add(std::string_view key, int64_t written);

  const Times& times_;
  std::unordered_map<std::string, Age, Hash, std::equal_to<>> ages_;  // no row depends on its order
  int64_t oldest_ = INT64_MAX, bytes_ = 0;
};

}  // namespace weir::processor
