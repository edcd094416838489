// The state of COUNT(DISTINCT) as a hash table, as a Roaring bitmap, and as DistinctSet, which chooses between them.
// Each case fills sets with random ids, 500,000 in all, and then merges them five at a time, like the panes of a
// window.
#include <malloc.h>
#include <roaring/roaring.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <memory>
#include <vector>

#include "base/util/rng.h"
#include "processor/keys/distinct_set.h"

namespace {

using weir::processor::DistinctSet;
using weir::processor::ValueSet;

constexpr size_t kIds = 500'000, kPanes = 5, kRuns = 5, kAhead = 16;

struct Hashed : ValueSet {
  void merge(const Hashed& other) {
    other.each([this](uint64_t v) { insert(v); });
  }
};

struct Bitmap {
  void prefetch(uint64_t) const {}
  void insert(uint64_t v) const { roaring_bitmap_add(bits.get(), static_cast<uint32_t>(v)); }
  void merge(const Bitmap& other) const { roaring_bitmap_or_inplace(bits.get(), other.bits.get()); }
  size_t size() const { return roaring_bitmap_get_cardinality(bits.get()); }
  std::unique_ptr<roaring_bitmap_t, void (*)(const roaring_bitmap_t*)> bits{roaring_bitmap_create(),
                                                                            roaring_bitmap_free};
};

double cpu_ns() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) * 1e9 + static_cast<double>(now.tv_nsec);
}

double heap_bytes() { return static_cast<double>(mallinfo2().uordblks + mallinfo2().hblkhd); }

/// Prints the medians: bytes per value, nanoseconds per insert, nanoseconds per merged value.
template <class Set>
void measure(const std::vector<uint64_t>& ids, size_t per_set) {
  std::array<std::array<double, kRuns>, 3> figures{};
  for (size_t run = 0; run < kRuns; ++run) {
    const double heap = heap_bytes(), began = cpu_ns();
    std::vector<Set> sets(ids.size() / per_set);
    for (size_t i = 0; i < ids.size(); ++i) {  // the sets take turns, as the groups of a window do
      if (i + kAhead < ids.size()) sets[(i + kAhead) % sets.size()].prefetch(ids[i + kAhead]);
      sets[i % sets.size()].insert(ids[i]);
    }
    figures[1][run] = (cpu_ns() - began) / static_cast<double>(ids.size());
    double values = 0;
    for (const Set& set : sets) values += static_cast<double>(set.size());
    figures[0][run] = (heap_bytes() - heap) / values;
    const double filled = cpu_ns();
    for (size_t first = 0; first < sets.size(); first += kPanes) {
      Set window;
      for (size_t pane = first; pane < first + kPanes; ++pane) window.merge(sets[pane]);
    }
    figures[2][run] = (cpu_ns() - filled) / values;
  }
  for (auto& runs : figures) std::ranges::sort(runs);
  std::printf(" | %5.1f %5.1f %5.1f", figures[0][kRuns / 2], figures[1][kRuns / 2], figures[2][kRuns / 2]);
}

}  // namespace

int main() {
  std::puts(
      "ids per set, range | hash table | bitmap | DistinctSet: bytes per value, ns per insert, ns per merged value");
  const std::pair<size_t, uint64_t> cases[] = {
      {10, 1000},         {1000, 10'000},        {10'000, 10'000},        {10'000, 100'000},    {10'000, 1'000'000},
      {100'000, 100'000}, {100'000, 10'000'000}, {10'000, 4'000'000'000}, {100'000, UINT64_MAX}};
  for (const auto& [per_set, range] : cases) {
    weir::SplitMix64 random(1);
    std::vector<uint64_t> ids(kIds);
    for (uint64_t& id : ids) id = random.below(range);
    std::printf("%6zu %7.0e", per_set, static_cast<double>(range));
    measure<Hashed>(ids, per_set);
    if (range <= UINT32_MAX)
      measure<Bitmap>(ids, per_set);
    else
      std::printf(" | %17s", "");
    measure<DistinctSet>(ids, per_set);
    std::puts("");
  }
}
