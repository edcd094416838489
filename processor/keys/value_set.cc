#include "processor/keys/value_set.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>

#include "base/util/check.h"
#include "base/util/long_step.h"
#include "base/util/short_bytes.h"
#include "processor/keys/group_table.h"

namespace weir::processor {

/// The values of another set come in the order of their hashes, and crowd into one part of this table. So a search
/// that takes long goes on in strides, which reach every slot because they are odd.
inline uint64_t& ValueSet::slot_for(uint64_t v) {
  constexpr size_t kNeighbours = 32;
  const uint64_t hash = spread_bits(v);
  const size_t mask = slots_.size() - 1;
  size_t i = hash & mask;
  for (size_t tries = 0; slots_[i] != kFree && slots_[i] != v; ++tries)
    i = (i + (tries < kNeighbours ? 1 : hash >> 32 | 1)) & mask;
  return slots_[i];
}

bool ValueSet::insert(uint64_t v) {
  if (v == kFree) return !std::exchange(has_free_, true);
  if ((count_ + 1) * 4 > slots_.size() * 3) grow();
  uint64_t& slot = slot_for(v);
  if (slot == v) return false;
  slot = v;
  ++count_;
  return true;
}

void ValueSet::grow() {
  stop_if_overdue();
  std::vector<uint64_t> old(slots_.empty() ? 8 : slots_.size() * 2, kFree);
  old.swap(slots_);
  for (uint64_t v : old)
    if (v != kFree) slot_for(v) = v;
}

namespace {

/// A total order with NaN last.
struct Before {
  bool operator()(double a, double b) const { return a < b || (std::isnan(b) && !std::isnan(a)); }
  bool operator()(const ValueBag::Run& a, const ValueBag::Run& b) const { return (*this)(a.first, b.first); }
};
constexpr Before before;

double normalized(double v) { return v == 0 ? 0 : std::isnan(v) ? std::numeric_limits<double>::quiet_NaN() : v; }

uint64_t bits_of(double v) {
  uint64_t bits;
  std::memcpy(&bits, &v, 8);
  return bits;
}

}  // namespace

void ValueBag::settle() const {
  if (!account_) return;
  auto now = static_cast<int64_t>(bytes());
  *account_ += now - charged_;
  charged_ = now;
}

void ValueBag::add(double v) {
  ++total_;
  v = normalized(v);
  if (counted()) return count(v, 1);
  recent_.push_back(v);
  if (recent_.size() >= 64 && recent_.size() >= 2 * runs_.size()) compact();
  settle();
}

void ValueBag::count(double v, uint64_t times) {
  if ((distinct_ + 1) * 4 > counts_.size() * 3) grow();
  size_t mask = counts_.size() - 1;
  for (size_t i = spread_bits(bits_of(v)) & mask;; i = (i + 1) & mask) {
    Run& slot = counts_[i];
    if (slot.second == 0) {
      slot = {v, times};
      if (++distinct_ > kCountedMax) {
        runs_ = runs();
        counts_ = {};
        distinct_ = 0;
      }
      settle();
      return;
    }
    if (bits_of(slot.first) == bits_of(v)) {
      slot.second += times;
      return;
    }
  }
}

void ValueBag::grow() {
  std::vector<Run> old(counts_.empty() ? 8 : counts_.size() * 2);
  old.swap(counts_);
  size_t mask = counts_.size() - 1;
  for (const Run& r : old) {
    if (r.second == 0) continue;
    size_t i = spread_bits(bits_of(r.first)) & mask;
    while (counts_[i].second) i = (i + 1) & mask;
    counts_[i] = r;
  }
}

bool ValueBag::append_run(double v, uint64_t times) {
  if (times == 0 || (total_ > 0 && !before(last_restored_, v))) return false;
  total_ += times;
  last_restored_ = v;
  if (counted()) {
    count(normalized(v), times);
  } else {
    runs_.push_back({v, times});
    settle();
  }
  return true;
}

void ValueBag::merge(const ValueBag& other) {
  total_ += other.total_;
  if (counted() && other.counted() && distinct_ + other.distinct_ <= kCountedMax) {
    for (const Run& r : other.counts_)
      if (r.second) count(r.first, r.second);
    return;
  }
  std::vector<Run> left, right, out;
  const std::vector<Run>& a = sorted(left);
  const std::vector<Run>& b = other.sorted(right);
  out.reserve(a.size() + b.size());
  std::merge(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(out), before);
  join_equal(out);
  counts_ = {};
  distinct_ = 0;
  runs_.clear();
  if (out.size() > kCountedMax)
    runs_ = std::move(out);
  else
    for (const Run& r : out) count(r.first, r.second);
  settle();
}

/// Joins neighbours of the same value.
void ValueBag::join_equal(std::vector<Run>& runs) {
  size_t n = 0;
  for (const Run& r : runs) {
    if (n > 0 && !before(runs[n - 1], r))
      runs[n - 1].second += r.second;
    else
      runs[n++] = r;
  }
  runs.resize(n);
}

void ValueBag::compact() const {
  if (recent_.empty()) return;
  std::sort(recent_.begin(), recent_.end(), before);
  std::vector<Run> out;
  out.reserve(runs_.size() + recent_.size());
  size_t i = 0, j = 0;
  while (i < runs_.size() || j < recent_.size()) {
    if (j == recent_.size() || (i < runs_.size() && !before(recent_[j], runs_[i].first)))
      out.push_back(runs_[i++]);
    else
      out.push_back({recent_[j++], 1});
  }
  join_equal(out);
  runs_ = std::move(out);
  recent_.clear();
  settle();
}

/// All runs in ascending order: those of this bag, or `scratch` filled with the counted values.
const std::vector<ValueBag::Run>& ValueBag::sorted(std::vector<Run>& scratch) const {
  compact();
  if (!counted()) return runs_;
  scratch.reserve(distinct_);
  for (const Run& r : counts_)
    if (r.second) scratch.push_back(r);
  std::sort(scratch.begin(), scratch.end(), before);
  return scratch;
}

std::vector<ValueBag::Run> ValueBag::runs() const {
  std::vector<Run> scratch;
  return sorted(scratch);
}

double ValueBag::percentile(double fraction) const {
  std::vector<Run> scratch;
  const std::vector<Run>& runs = sorted(scratch);
  double position = static_cast<double>(total_ - 1) * fraction;
  auto low = static_cast<uint64_t>(position);
  double part = position - static_cast<double>(low);
  uint64_t seen = 0;
  for (size_t i = 0; i < runs.size(); ++i) {
    seen += runs[i].second;
    if (seen <= low) continue;
    double a = runs[i].first;
    if (part == 0) return a;
    double b = seen > low + 1 || i + 1 == runs.size() ? a : runs[i + 1].first;
    return a == b ? a : (1 - part) * a + part * b;
  }
  return runs.back().first;
}

uint64_t StringDictionary::hash_of(std::string_view s) { return GroupTable::hash_of(s); }

inline StringDictionary::Slot StringDictionary::Slot::of(std::string_view s, uint64_t hash, uint32_t next_id) {
  Slot slot{static_cast<uint32_t>(hash >> 40 << 8 | std::min<size_t>(s.size(), 0xFF)), next_id, 0};
  if (slot.holds_text())
    copy_bytes(&slot.text, s.data(), std::min(s.size(), sizeof slot.text));
  else
    slot.text = reinterpret_cast<uintptr_t>(s.data());
  return slot;
}

uint32_t StringDictionary::id_of(std::string_view s, uint64_t hash) {
  if ((texts_.size() + 1) * 2 > slots_.size()) grow();
  const size_t mask = slots_.size() - 1;
  const Slot wanted = Slot::of(s, hash, 0);
  size_t i = hash & mask;
  for (; slots_[i].next_id; i = (i + 1) & mask) {
    if (slots_[i].tag != wanted.tag) continue;
    const uint32_t id = slots_[i].next_id - 1;
    if (wanted.holds_text() ? slots_[i].text == wanted.text
                            : texts_[id].size() == s.size() && equal_bytes(texts_[id].data(), s.data(), s.size()))
      return id;
  }
  texts_.push_back(arena_.copy(s));
  slots_[i] = Slot::of(texts_.back(), hash, static_cast<uint32_t>(texts_.size()));
  return slots_[i].next_id - 1;
}

void StringDictionary::ids_of(const std::string_view* strings, size_t n, uint32_t* ids) {
  CHECK(n <= kBlock, "block too large", n);
  while ((texts_.size() + n) * 2 > slots_.size()) grow();
  uint64_t hashes[kBlock];
  size_t mask = slots_.size() - 1;
  for (size_t i = 0; i < n; ++i) {
    hashes[i] = hash_of(strings[i]);
    prefetch(&slots_[hashes[i] & mask]);
  }
  for (size_t i = 0; i < n; ++i) {
    const Slot& slot = slots_[hashes[i] & mask];
    if (strings[i].size() <= sizeof slot.text || slot.holds_text()) continue;
    prefetch(reinterpret_cast<const void*>(slot.text));
    prefetch(&texts_[slot.next_id - 1]);
  }
  for (size_t i = 0; i < n; ++i) ids[i] = id_of(strings[i], hashes[i]);
}

void StringDictionary::grow() {
  slots_.assign(slots_.empty() ? 64 : slots_.size() * 2, {});
  size_t mask = slots_.size() - 1;
  for (size_t id = 0; id < texts_.size(); ++id) {
    uint64_t hash = hash_of(texts_[id]);
    size_t i = hash & mask;
    while (slots_[i].next_id) i = (i + 1) & mask;
    slots_[i] = Slot::of(texts_[id], hash, static_cast<uint32_t>(id + 1));
  }
}

void StringDictionary::clear() {
  slots_.clear();
  texts_.clear();
  arena_.clear();
}

void StringDictionary::swap(StringDictionary& other) {
  std::swap(slots_, other.slots_);
  std::swap(texts_, other.texts_);
  std::swap(arena_, other.arena_);
}

}  // namespace weir::processor
