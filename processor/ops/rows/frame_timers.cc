#include "processor/ops/rows/frame_timers.h"

#include <algorithm>

namespace weir::processor {

void FrameTimers::add(Key& key, int64_t timer) {
  key.timers.push_back(timer);
  std::push_heap(key.timers.begin(), key.timers.end(), std::greater<>());
}

/// Lets the timers up to `w` go off. That of a late row waits for the watermark to move.
void FrameTimers::pass(Key& key, int64_t w) const {
  if (w <= key.passed) return;
  key.passed = w;
  while (!key.timers.empty() && key.timers.front() <= w) {
    const int64_t timer = key.timers.front();
    while (!key.timers.empty() && key.timers.front() == timer) {
      std::pop_heap(key.timers.begin(), key.timers.end(), std::greater<>());
      key.timers.pop_back();
    }
    key.last = timer;
    if (key.clears == kNoWatermark || key.clears > timer) continue;
    key.last = key.clears = kNoWatermark;
    key.cleared = timer;
  }
}

std::optional<int64_t> FrameTimers::take(std::string_view name, int64_t time, int64_t w) {
  auto at = keys_.find(name);
  if (at == keys_.end()) at = keys_.try_emplace(std::string(name)).first;
  Key& key = at->second;
  pass(key, w);
  if (time <= key.last) return std::nullopt;
  add(key, time);
  // Flink's RowTimeRangeBoundedPrecedingFunction: a new timer only if the present one may go off too early.
  if (range_ms_ >= 0 && (key.clears == kNoWatermark || key.clears <= time + range_ms_)) {
    key.clears = silent_at(time);
    add(key, key.clears);
    silent_at_.emplace(key.clears, at->first);
  }
  return key.cleared;
}

void FrameTimers::forget(int64_t w) {
  while (!silent_at_.empty() && silent_at_.begin()->first <= w) {
    auto at = keys_.find(silent_at_.begin()->second);
    silent_at_.erase(silent_at_.begin());
    if (at == keys_.end()) continue;
    Key& key = at->second;
    pass(key, w);
    if (!key.timers.empty() || key.last != kNoWatermark) continue;
    // The rows before may still be in the frame of the key.
    if (silent_at(key.cleared) < w)
      keys_.erase(at);
    else
      silent_at_.emplace(silent_at(key.cleared) + 1, at->first);
  }
}

void FrameTimers::drop(std::string_view prefix) {
  for (auto at = keys_.lower_bound(prefix); at != keys_.end() && at->first.starts_with(prefix);) at = keys_.erase(at);
}

void FrameTimers::save(StateWriter& out) const {
  out.count(keys_.size());
  for (const auto& [name, key] : keys_) {
    out.may_end_part();
    out.string(name);
    out.i64(key.passed), out.i64(key.last), out.i64(key.cleared), out.i64(key.clears);
    out.count(key.timers.size());
    for (int64_t timer : key.timers) out.i64(timer);
  }
}

bool FrameTimers::load(StateReader& in) {
  for (uint64_t n = in.count(34); n > 0 && in.ok(); --n) {
    auto added = keys_.try_emplace(std::string(in.string()));
    if (!added.second) return in.fail(), false;
    Key& key = added.first->second;
    key.passed = in.i64(), key.last = in.i64(), key.cleared = in.i64(), key.clears = in.i64();
    for (uint64_t t = in.count(8); t > 0 && in.ok(); --t) add(key, in.i64());
    if (key.clears != kNoWatermark)
      silent_at_.emplace(key.clears, added.first->first);
    else if (key.cleared != kNoWatermark)
      silent_at_.emplace(silent_at(key.cleared) + 1, added.first->first);
  }
  return in.ok();
}

}  // namespace weir::processor
