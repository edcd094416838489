#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/codec.h"
#include "processor/ops/operator.h"

namespace weir::processor {

/// Decides which late rows an OVER clause with a bounded frame still takes. Flink does not compare them with the
/// watermark, but with the timers of their key that have gone off: there is one for each time at which the key has
/// rows, and for RANGE some that clear the key's state when it has been silent, after which any row is taken.
class FrameTimers {
 public:
  /// `range_ms`: how far RANGE looks back; -1 for ROWS, whose state is never cleared.
  explicit FrameTimers(int64_t range_ms) : range_ms_(range_ms) {}

  /// Takes a row, or returns nothing if it is too late. `w` is the watermark before it. The result is when the key's
  /// state was last cleared: rows that were released until then no longer count.
  std::optional<int64_t> take(std::string_view key, int64_t time, int64_t w);
  /// Drops the keys whose state the watermark has cleared.
  void forget(int64_t w);
  /// Drops the keys that begin with `prefix`.
  void drop(std::string_view prefix);

  void save(StateWriter& out) const;
  bool load(StateReader& in);

 private:
  struct Key {
    int64_t passed = kNoWatermark;   // the watermark
    int64_t last = kNoWatermark;     // the timer that went off last
    int64_t cleared = kNoWatermark;  // when the state was cleared
    int64_t clears = kNoWatermark;   // when it will be
    std::vector<int64_t> timers;     // a heap with the earliest on top
  };
  void pass(Key& key, int64_t w) const;
  /// When rows as old as `time` have left every frame.
  int64_t silent_at(int64_t time) const { return time + range_ms_ + range_ms_ / 2 + 1; }
  static void add(Key& key, int64_t timer);

  int64_t range_ms_;
  std::map<std::string, Key, std::less<>> keys_;
  std::multimap<int64_t, std::string> silent_at_;  // when a key's state may be cleared
};

}  // namespace weir::processor
