#include "processor/keys/key_ages.h"

#include <algorithm>

#include "base/cluster/time_marks.h"

namespace weir::processor {

KeyAges::Age& KeyAges::find_or_add(std::string_view key, int64_t written) {
  if (const auto known = ages_.find(key); known != ages_.end()) return known->second;
  bytes_ += cost(key);
  oldest_ = std::min(oldest_, written);
  return ages_.emplace(key, Age{written}).first->second;
}

void KeyAges::touch(std::string_view key) {
  Age& age = find_or_add(key, times_.now);
  age.written = std::max(age.written, times_.now);  // the clock of an earlier host may have been ahead
}

int64_t KeyAges::pull_back(int64_t now) {
  int64_t newest = INT64_MIN;
  for (auto& [key, age] : ages_) {
    if (weir::pull_back(age.written, now)) oldest_ = std::min(oldest_, now);
    newest = std::max(newest, age.written);
  }
  return newest;
}

void KeyAges::forget(std::string_view key) {
  const auto known = ages_.find(key);
  if (known == ages_.end()) return;
  bytes_ -= cost(key);
  ages_.erase(known);
}

bool KeyAges::expired(std::string_view key) { return find_or_add(key, times_.now).written <= times_.expired; }

void KeyAges::drop_expired() {
  oldest_ = INT64_MAX;
  std::erase_if(ages_, [&](const auto& entry) {
    const bool gone = entry.second.written <= times_.expired;
    if (gone)
      bytes_ -= cost(entry.first);
    else
      oldest_ = std::min(oldest_, entry.second.written);
    return gone;
  });
}

void KeyAges::mark(std::string_view key) { find_or_add(key, times_.now).marked = true; }

bool KeyAges::is_marked(std::string_view key) const {
  const auto known = ages_.find(key);
  return known != ages_.end() && known->second.marked;
}

void KeyAges::save(StateWriter& out, int64_t lag_ms) const {
  out.count(ages_.size());
  for (const auto& [key, age] : ages_) {
    out.string(key);
    out.i64(age.written + lag_ms);
    out.u8(age.marked ? 1 : 0);
    out.may_end_part();
  }
}

void KeyAges::load(StateReader& in) {
  for (uint64_t n = in.count(10); n > 0 && in.ok(); --n) {
    const std::string key(in.string());
    Age& age = find_or_add(key, in.i64());
    age.marked = in.u8() != 0;
  }
}

}  // namespace weir::processor
