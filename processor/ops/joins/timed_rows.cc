#include "processor/ops/joins/timed_rows.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>

#include "base/util/check.h"
#include "base/util/short_bytes.h"
#include "processor/keys/group_table.h"
#include "processor/ops/operator.h"

namespace weir::processor {

bool TimedRows::add(Times times, int64_t lane, State state, std::string_view key, std::string_view values) {
  if (budget_.bytes + cost(key.size(), values.size()) > budget_.max) return false;
  keep(times, lane, state, key, values);
  return true;
}

void TimedRows::keep(Times times, int64_t lane, State state, std::string_view key, std::string_view values) {
  const int64_t time = times.counts;
  const bool late = times.event != time;
  budget_.bytes += cost(key.size(), values.size());
  ++budget_.rows;
  const int64_t span = time >> kSpanBits;
  Recent& to = recent(span);
  if (!to.rows || to.span != span) {
    to = {span, &ahead_[span], &bytes_.try_emplace(span, 4 * 1024).first->second};
    if (to.rows->rows.empty()) to.rows->rows.reserve(span_rows_ + span_rows_ / 8);
  }
  uint8_t* bytes = to.bytes->allocate(key.size() + values.size() + (late ? sizeof(int64_t) : 0));
  std::vector<Row>& rows = to.rows->rows;
  if (rows.size() == to.rows->seen) spans_with_new_.insert(span);
  // Rows are spread over more spans than the hardware prefetcher can track.
  prefetch(bytes + 128), prefetch(bytes + 192);
  if (!rows.empty()) prefetch(rows.data() + rows.size() + 3);
  copy_bytes(bytes, key.data(), key.size());
  copy_bytes(bytes + key.size(), values.data(), values.size());
  if (late) store_be(bytes + key.size() + values.size(), times.event);
  rows.push_back({time, lane, GroupTable::hash_of(key), reinterpret_cast<const char*>(bytes),
                  static_cast<uint32_t>(key.size()), static_cast<uint32_t>(values.size()),
                  static_cast<uint32_t>(rows.size()), state, late, kNone});
  next_ahead_ = std::min(next_ahead_, time);
}

bool TimedRows::before(const Row& a, const Row& b) {
  return std::tie(a.time, a.lane, a.arrival) < std::tie(b.time, b.lane, b.arrival);
}

/// Brings the rows that have come since the last time into the order of the others.
void TimedRows::sort(Span& span) {
  if (span.sorted == span.rows.size()) return;
  // Rows arrive in runs of one lane. Once the runs are sorted, a stable counting sort by millisecond gives the order.
  struct Run {
    int64_t lane;
    uint32_t from, end;
    auto operator<=>(const Run&) const = default;
  };
  std::vector<Run> runs;
  std::array<uint32_t, (1 << kSpanBits) + 1> places{};
  auto millisecond = [](const Row& row) { return static_cast<size_t>(row.time & ((1 << kSpanBits) - 1)); };
  for (const Row& row : span.rows) {
    if (row.time <= span.passed) continue;
    ++places[millisecond(row) + 1];
    if (runs.empty() || runs.back().lane != row.lane || runs.back().end != row.arrival)
      runs.push_back({row.lane, row.arrival, row.arrival});
    ++runs.back().end;
  }
  std::sort(runs.begin(), runs.end());
  std::partial_sum(places.begin(), places.end(), places.begin());
  span.order.resize(places.back());
  for (const Run& run : runs)
    for (uint32_t row = run.from; row < run.end; ++row) span.order[places[millisecond(span.rows[row])]++] = row;
  span.sorted = span.rows.size();
}

void TimedRows::pass(int64_t w) {
  while (next_ahead_ <= w && !ahead_.empty()) {
    Span& span = ahead_.begin()->second;
    sort(span);
    size_t passed = 0;
    while (passed < span.order.size() && span.rows[span.order[passed]].time <= w)
      place(span.rows[span.order[passed++]]);
    if (passed < span.order.size()) {
      span.order.erase(span.order.begin(), span.order.begin() + static_cast<ptrdiff_t>(passed));
      span.passed = w;
      next_ahead_ = span.rows[span.order[0]].time;
      return;
    }
    span_rows_ = span.rows.size();
    recent(ahead_.begin()->first) = {};
    spans_with_new_.erase(ahead_.begin()->first);
    ahead_.erase(ahead_.begin());
    if (ahead_.empty()) {
      next_ahead_ = kEndOfInput;
      return;
    }
    Span& next = ahead_.begin()->second;
    sort(next);
    next_ahead_ = next.rows[next.order[0]].time;
  }
}

void TimedRows::place(const Row& row) {
  if (end_ - first_ == ring_.size()) {
    huge_pages::Vector<Row> wider(ring_.size() * 2);
    for (uint64_t p = first_; p < end_; ++p) wider[p & (wider.size() - 1)] = at(p);
    ring_ = std::move(wider);
  }
  at(end_++) = row;
}

uint64_t TimedRows::end_of(int64_t time, uint64_t end) const {
  if (end == first_ || at(end - 1).time <= time) return end;
  for (uint64_t low = first_; low < end;) {
    const uint64_t middle = low + (end - low) / 2;
    if (at(middle).time <= time)
      low = middle + 1;
    else
      end = middle;
  }
  return end;
}

void TimedRows::link(uint64_t place) {
  Slot& s = slot(at(place).hash);
  at(place).next = kNone;
  (s.last == kNone ? s.first : at(s.last).next) = place;
  s.last = place;
}

/// Extends the index to the rows before `end`.
void TimedRows::index(uint64_t end) {
  scans_ = 0;
  if (slots_.size() < ring_.size() * 2) {
    slots_.assign(ring_.size() * 2, Slot());
    indexed_ = first_;
  }
  while (indexed_ < end) link(indexed_++);
}

void TimedRows::drop_first() {
  const Row& row = at(first_);
  if (first_ < indexed_) {
    Slot& s = slot(row.hash);
    DCHECK(s.first == first_, "the index is not in the order of the rows");
    s.first = row.next;
    if (s.first == kNone) s.last = kNone;
  } else {
    ++indexed_;
  }
  budget_.bytes -= cost(row.key_size, row.values_size);
  --budget_.rows;
  ++first_;
}

void TimedRows::free_bytes() {
  const int64_t time = first_ < end_ ? at(first_).time : next_ahead_;
  bytes_.erase(bytes_.begin(), bytes_.lower_bound(time >> kSpanBits));  // none of a span that is ahead
}

std::string TimedRows::state_text(const Row& row) {
  if (row.state == State::open && !row.late) return {};
  std::string out(1, kStateLetters[static_cast<size_t>(row.state)]);
  if (row.late) out.append(row.bytes + row.key_size + row.values_size, sizeof(int64_t));
  return out;
}

bool TimedRows::keep_stored(int64_t time, int64_t lane, std::string_view state, std::string_view key,
                            std::string_view values) {
  const size_t letter = state.empty() ? 0 : kStateLetters.find(state[0]);
  const bool late = state.size() == 1 + sizeof(int64_t);
  if (letter == std::string_view::npos || (state.size() > 1 && !late)) return false;
  const int64_t event = late ? load_be<int64_t>(reinterpret_cast<const uint8_t*>(state.data()) + 1) : time;
  keep({.event = event, .counts = time}, lane, static_cast<State>(letter), key, values);
  return event <= time;
}

void TimedRows::checkpoint(StateWriter& out) const {
  std::vector<const Row*> rows;
  for (uint64_t p = first_; p < end_; ++p) rows.push_back(&at(p));
  for (const auto& [number, span] : ahead_) {
    for (uint32_t row : span.order) rows.push_back(&span.rows[row]);
    for (size_t row = span.sorted; row < span.rows.size(); ++row) rows.push_back(&span.rows[row]);
  }
  // Those with places are in order, and before all others.
  std::sort(rows.begin() + static_cast<ptrdiff_t>(end_ - first_), rows.end(),
            [](const Row* a, const Row* b) { return before(*a, *b); });
  uint64_t times = 0;
  for (size_t i = 0; i < rows.size(); ++i) times += i == 0 || rows[i]->time != rows[i - 1]->time;
  out.count(times);
  for (size_t i = 0; i < rows.size();) {
    size_t end = i;
    while (end < rows.size() && rows[end]->time == rows[i]->time) ++end;
    out.i64(rows[i]->time + 1);
    out.i64(rows[i]->time);
    out.count(end - i);
    for (; i < end; ++i) {
      const Row& r = *rows[i];
      out.may_end_part();
      out.string(r.key());
      out.string(state_text(r));
      out.i64(r.lane);
      out.string(r.values());
    }
  }
}

}  // namespace weir::processor
