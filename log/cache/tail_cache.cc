#include "log/cache/tail_cache.h"

#include <algorithm>
#include <utility>

#include "log/batch.h"

namespace weir::log {

void TailEntries::push(TailEntry entry) {
  CHECK(!entry.bytes.empty(), "an empty tail entry");
  CHECK(entry.base_offset < entry.end_offset, "a tail entry without offsets", entry.base_offset, entry.end_offset);
  CHECK(empty() || entry.base_offset >= entries_.back().end_offset, "tail entries overlap", entry.base_offset,
        entries_.back().end_offset);
  bytes_ += entry.bytes.size();
  entries_.push_back(std::move(entry));
}

void TailEntries::pop_front() {
  CHECK(!empty(), "nothing to drop");
  bytes_ -= front().bytes.size();
  entries_.pop_front();
  if (empty()) entries_.clear();  // A quiet log keeps no memory.
}

size_t TailEntries::drop_below(Offset start) {
  const uint64_t before = bytes_;
  while (!empty() && front().end_offset <= start) pop_front();
  return before - bytes_;
}

size_t TailEntries::truncate_to(Offset end) {
  size_t dropped = 0;
  while (!empty() && entries_.back().end_offset > end) {
    TailEntry& e = entries_.back();
    size_t keep = 0;
    Offset keep_end = e.base_offset;
    while (keep < e.bytes.size()) {
      BatchHeader b(e.bytes.data() + keep);
      if (b.end_offset() > end) break;
      keep_end = b.end_offset();
      keep += b.size();
    }
    dropped += e.bytes.size() - keep;
    if (keep == 0) {
      entries_.pop_back();
      continue;
    }
    e.bytes = e.bytes.slice(0, keep);
    e.end_offset = keep_end;
    break;
  }
  bytes_ -= dropped;
  return dropped;
}

size_t TailEntries::find(Offset offset) const {
  auto it = std::ranges::partition_point(entries_, [&](const TailEntry& e) { return e.end_offset <= offset; });
  return static_cast<size_t>(it - entries_.begin());
}

uint64_t TailEntries::short_bytes() const {
  constexpr uint64_t kShortBytesMax = 16 << 10;
  const auto is_tight = [](const TailEntry& e) { return e.bytes.block_size() <= 4 * e.bytes.size(); };
  return bytes_ <= kShortBytesMax && std::ranges::all_of(entries_, is_tight) ? bytes_ : 0;
}

void TailEntries::check_invariants() const {
  uint64_t bytes = 0;
  for (const TailEntry& e : entries_) bytes += e.bytes.size();
  CHECK(bytes == bytes_, "the tail's account is wrong", bytes, bytes_);
  for (size_t i = 1; i < entries_.size(); ++i) {
    CHECK(entries_[i - 1].end_offset <= entries_[i].base_offset, "tail entries overlap", i);
    CHECK(entries_[i - 1].id < entries_[i].id, "tail entry ids do not grow", i);
  }
}

void TailCache::added(uint64_t log, uint64_t id, size_t bytes) {
  CHECK(id == added_, "an id that was not the next one", id, added_);
  added_ += bytes;
  used_ += bytes;
  peak_ = std::max(peak_, used_);
  if (ordered_logs_.insert(log).second) order_.push({id, id, log});
}

void TailCache::removed(size_t bytes) {
  CHECK(bytes <= used_, "more removed than is there", bytes, used_);
  used_ -= bytes;
}

bool TailCache::evict_oldest(const Evict& evict) {
  const Oldest oldest = order_.top();
  const std::optional<uint64_t> left = evict(oldest.log, oldest.id);
  if (left == oldest.id) return false;
  order_.pop();
  spared_bytes_ -= oldest.spared_bytes;
  if (left)
    order_.push({*left, *left, oldest.log});
  else
    ordered_logs_.erase(oldest.log);
  return true;
}

bool TailCache::trim(const Evict& evict, const std::function<uint64_t(uint64_t log)>& short_bytes) {
  while (over_budget()) {
    const Oldest oldest = order_.top();
    const uint64_t bytes = short_bytes(oldest.log), of_others = spared_bytes_ - oldest.spared_bytes;
    if (bytes > 0 && of_others + bytes <= budget_.bytes / 16) {
      order_.pop();
      order_.push({added_ - 1, oldest.id, oldest.log, bytes});
      spared_bytes_ = of_others + bytes;
    } else if (!evict_oldest(evict)) {
      return true;
    }
  }
  return false;
}

bool TailCache::expire(MonoTime now, const Evict& evict) {
  // Under load, memory that is given back would be needed again at once.
  const bool busy = !marks_.empty() && added_ - marks_.back().id > budget_.bytes / 64;
  if (marks_.empty() || marks_.back().id < added_) marks_.push_back({now, added_});
  while (marks_.size() > 1 && now - marks_[1].at >= kKeptFor) marks_.pop_front();
  if (now - marks_.front().at >= kKeptFor) {
    while (!order_.empty() && order_.top().since < marks_.front().id && evict_oldest(evict)) continue;
  }
  constexpr uint64_t kLarge = 16 << 20;
  if (busy || peak_ < kLarge || used_ > peak_ / 4) return false;
  peak_ = used_;
  return true;
}

}  // namespace weir::log
