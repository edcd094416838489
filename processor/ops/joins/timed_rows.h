#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/codec.h"
#include "base/util/huge_pages.h"
#include "processor/expr/arena.h"
#include "processor/ops/window_rows.h"

namespace weir::processor {

/// The rows of one input of an interval join. Those that the watermark has not reached are ahead; pass() puts the rest
/// in the order of their times, where the rows of the other input find them by their keys.
class TimedRows {
 public:
  /// `no_match`: a null in its key equals nothing. `ended`: a late row that only waits for its place to be dropped.
  /// `paired`: it was joined while it was ahead.
  enum class State : uint8_t { open, matched, no_match, ended, paired };
  struct Row {
    int64_t time, lane;  // a late row has the time at which it counts
    uint64_t hash;       // of the key
    const char* bytes;   // the key, then the values
    uint32_t key_size, values_size;
    uint32_t arrival;  // the number of the row in its span
    State state;
    bool late;      // its own time stands behind the values
    uint64_t next;  // the place of the next row in the same slot of the index

    std::string_view key() const { return {bytes, key_size}; }
    std::string_view values() const { return {bytes + key_size, values_size}; }
    int64_t event_time() const {
      return late ? load_be<int64_t>(reinterpret_cast<const uint8_t*>(bytes) + key_size + values_size) : time;
    }
  };
  /// When a row happened, and when it counts: later, if it is late.
  struct Times {
    int64_t event, counts;
  };

  explicit TimedRows(WindowRows::Budget& budget) : budget_(budget), ring_(16), slots_(32) {}

  /// False if the budget is exhausted.
  bool add(Times times, int64_t lane, State state, std::string_view key, std::string_view values);
  /// The time of the first row ahead; kEndOfInput if there is none.
  int64_t next_ahead() const { return next_ahead_; }
  /// Gives places to the rows ahead whose time is at most `w`: by time, lane and arrival.
  void pass(int64_t w);

  template <class F>
  void each_ahead(const F& f) const {
    for (const auto& [number, span] : ahead_)
      for (const Row& row : span.rows)
        if (row.time > span.passed) f(row);
  }
  /// Calls `f` with each row ahead that no earlier call has seen.
  template <class F>
  void each_new_ahead(const F& f) {
    for (const int64_t number : std::exchange(spans_with_new_, {})) {
      Span& span = ahead_.at(number);
      for (; span.seen < span.rows.size(); ++span.seen)
        if (Row& row = span.rows[span.seen]; row.time > span.passed) f(row);
    }
  }

  /// The rows with places, [first(), end()). A place never changes.
  uint64_t first() const { return first_; }
  uint64_t end() const { return end_; }
  Row& at(uint64_t place) { return ring_[place & (ring_.size() - 1)]; }
  const Row& at(uint64_t place) const { return ring_[place & (ring_.size() - 1)]; }
  /// The place of the first row that counts after `time`, but at most `end`.
  uint64_t end_of(int64_t time, uint64_t end) const;
  /// Calls `f` with the rows before `end` that have this key, in their order.
  template <class F>
  void find(uint64_t hash, std::string_view key, uint64_t end, F&& f) {
    // One look at all rows is cheaper than an index of them, but not many looks.
    if (end > indexed_ + kFewRows && ++scans_ > kScans) index(end);
    for (uint64_t p = slot(hash).first; p < std::min(indexed_, end); p = at(p).next)
      if (at(p).hash == hash && at(p).key() == key) f(at(p));
    for (uint64_t p = indexed_; p < end; ++p)
      if (at(p).hash == hash && at(p).key() == key) f(at(p));
  }
  /// Forgets the first row. Its bytes stay until free_bytes().
  void drop_first();
  void free_bytes();

  /// As WindowRows, with windows of one millisecond.
  void checkpoint(StateWriter& out) const;
  /// `w`: the last watermark; earlier rows get their places. `valid` says whether the values of a row are.
  template <class Valid>
  bool restore(StateReader& in, int64_t w, Valid&& valid);

 private:
  static constexpr int kSpanBits = 6;  // of milliseconds
  static constexpr uint64_t kNone = UINT64_MAX, kFewRows = 8;
  static constexpr int kScans = 16;
  static constexpr std::string_view kStateLetters = "omnep";  // by State
  struct Span {
    std::vector<Row> rows;
    std::vector<uint32_t> order;  // of the first `sorted` rows without those that have places
    size_t sorted = 0;
    size_t seen = 0;             // by each_new_ahead()
    int64_t passed = INT64_MIN;  // the rows up to this time have places
  };
  struct Slot {
    uint64_t first = kNone, last = kNone;
  };

  void keep(Times times, int64_t lane, State state, std::string_view key, std::string_view values);
  /// The state of a row in a checkpoint: a letter, and for a late row its own time.
  static std::string state_text(const Row& row);
  /// Keeps a row of a checkpoint; false if `state` is not such a text.
  bool keep_stored(int64_t time, int64_t lane, std::string_view state, std::string_view key, std::string_view values);
  static bool before(const Row& a, const Row& b);
  void sort(Span& span);
  Slot& slot(uint64_t hash) { return slots_[hash & (slots_.size() - 1)]; }
  void place(const Row& row);
  void index(uint64_t end);
  void link(uint64_t place);
  static int64_t cost(size_t key_size, size_t values_size) {
    return static_cast<int64_t>(sizeof(Row) + key_size + values_size);
  }

  WindowRows::Budget& budget_;
  std::map<int64_t, Span> ahead_;   // by time >> kSpanBits
  std::map<int64_t, Arena> bytes_;  // the same for all rows
  std::set<int64_t> spans_with_new_;
  int64_t next_ahead_ = INT64_MAX;
  struct Recent {
    int64_t span = 0;
    Span* rows = nullptr;  // null: none
    Arena* bytes = nullptr;
  };
  Recent& recent(int64_t span) { return recent_[static_cast<uint64_t>(span) % recent_.size()]; }
  std::array<Recent, 128> recent_;  // spans ahead that have got rows: saves most searches
  size_t span_rows_ = 0;            // of the last span that the watermark has passed: the next ones will be like it

  huge_pages::Vector<Row> ring_;  // by place; its size is a power of two
  uint64_t first_ = 0, end_ = 0;
  std::vector<Slot> slots_;  // for the rows before `indexed_`; the size is a power of two
  uint64_t indexed_ = 0;
  int scans_ = 0;  // since the last index()
};

template <class Valid>
bool TimedRows::restore(StateReader& in, int64_t w, Valid&& valid) {
  for (uint64_t n = in.count(17); n > 0 && in.ok(); --n) {
    const int64_t end = in.i64(), time = in.i64();
    if (end != time + 1) return in.fail(), false;
    for (uint64_t r = in.count(11); r > 0 && in.ok(); --r) {
      const std::string_view key = in.string(), state = in.string();
      const int64_t lane = in.i64();
      const std::string_view values = in.string();
      if (!in.ok() || !valid(values) || !keep_stored(time, lane, state, key, values)) return in.fail(), false;
    }
  }
  pass(w);
  return in.ok();
}

}  // namespace weir::processor
