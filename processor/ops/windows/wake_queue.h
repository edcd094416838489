#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "processor/ops/operator.h"

namespace weir::processor {

/// What has to be done at which event time. A heap of everything would miss the cache at every step, so what is far off
/// waits unsorted in spans of time.
template <class T>
class WakeQueue {
 public:
  struct Entry {
    int64_t time;
    T what;
  };

  bool empty() const { return near_.empty(); }
  /// The time of the next entry; kEndOfInput if there is none.
  int64_t next() const { return near_.empty() ? kEndOfInput : near_.front().time; }

  void add(int64_t time, T what) {
    const int64_t span = time >> kSpanBits;
    if (near_.empty()) near_span_ = span;
    if (span > near_span_) return far_entries(span).push_back({time, what});
    near_.push_back({time, what});
    std::push_heap(near_.begin(), near_.end(), Later{});
  }
  /// Moves all entries up to `time` to the end of `into`, in no particular order.
  void take_until(int64_t time, std::vector<Entry>& into) {
    constexpr int kOneByOne = 8;  // beyond that it is cheaper to look at all that are near
    for (int n = 0; n < kOneByOne; ++n) {
      if (empty() || next() > time) return;
      std::pop_heap(near_.begin(), near_.end(), Later{});
      into.push_back(near_.back());
      near_.pop_back();
      if (near_.empty()) approach();
    }
    while (!empty() && next() <= time) {
      const auto later = std::partition(near_.begin(), near_.end(), [&](const Entry& e) { return e.time <= time; });
      into.insert(into.end(), near_.begin(), later);
      near_.erase(near_.begin(), later);
      // Spans that are due as a whole need no order.
      while (near_.empty() && !far_.empty() && far_.begin()->first < time >> kSpanBits) {
        const std::vector<Entry> whole = take_first_span();
        into.insert(into.end(), whole.begin(), whole.end());
      }
      near_.empty() ? approach() : std::make_heap(near_.begin(), near_.end(), Later{});
    }
  }

 private:
  static constexpr int kSpanBits = 10;  // of milliseconds
  using Spans = std::map<int64_t, std::vector<Entry>>;
  struct Later {
    bool operator()(const Entry& a, const Entry& b) const { return a.time > b.time; }
  };

  /// Makes the next span the near one.
  void approach() {
    if (far_.empty()) return;
    near_span_ = far_.begin()->first;
    near_ = take_first_span();
    std::make_heap(near_.begin(), near_.end(), Later{});
  }
  std::vector<Entry> take_first_span() {
    recent(far_.begin()->first) = nullptr;
    return std::move(far_.extract(far_.begin()).mapped());
  }
  std::vector<Entry>& far_entries(int64_t span) {
    auto*& known = recent(span);
    if (!known || known->first != span) known = &*far_.try_emplace(span).first;
    return known->second;
  }
  typename Spans::value_type*& recent(int64_t span) { return recent_[static_cast<uint64_t>(span) % recent_.size()]; }

  std::vector<Entry> near_;  // a heap; only empty if everything is
  int64_t near_span_ = 0;    // it has the entries up to the end of this span
  Spans far_;
  std::array<typename Spans::value_type*, 64> recent_{};  // saves most searches in `far_`
};

}  // namespace weir::processor
