#include "broker/coordinators/share_state/record_ranges.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::broker {

void RecordRanges::extend(Offset end) {
  if (end > end_) ranges_.emplace_hint(ranges_.end(), std::exchange(end_, end), Range{end, {}});
}

void RecordRanges::split(Offset at) {
  if (at <= start_ || at >= end_) return;
  const auto holder = std::prev(ranges_.upper_bound(at));
  if (holder->first == at) return;
  ranges_.emplace_hint(std::next(holder), at, holder->second);
  holder->second.end = at;
}

void RecordRanges::advance(Offset start) {
  split(start);
  while (!ranges_.empty() && (ranges_.begin()->first < start || ranges_.begin()->second.state.complete()))
    ranges_.erase(ranges_.begin());
  end_ = std::max(end_, start);
  start_ = ranges_.empty() ? end_ : ranges_.begin()->first;
}

void RecordRanges::merge(Offset first, Offset last, Delivery delivery, int16_t count) {
  if (first > last || last == INT64_MAX) return;
  const RecordState stored{delivery, count};
  extend(last + 1);
  each(first, last + 1, [&](Offset, Offset, RecordState& state) {
    if ((stored.complete() || delivery == Delivery::archiving) && !state.complete()) state.delivery = delivery;
    state.count = std::max(state.count, count);
  });
}

int32_t RecordRanges::complete_count() const {
  int64_t count = 0;
  for (const auto& [first, range] : ranges_) count += range.state.complete() ? range.end - first : 0;
  return static_cast<int32_t>(std::min<int64_t>(count, INT32_MAX));
}

void RecordRanges::check_invariants() const {
  Offset at = start_;
  for (const auto& [first, range] : ranges_) {
    CHECK(first == at, "ranges do not adjoin", at, first);
    CHECK(range.end > first, "an empty range", first, range.end);
    const bool acquired = range.state.delivery == Delivery::acquired;
    CHECK(acquired ? range.state.count > 0 : range.state.member.empty(), "lock and delivery state differ", first);
    at = range.end;
  }
  CHECK(at == end_, "ranges do not reach the end", at, end_);
}

}  // namespace weir::broker
