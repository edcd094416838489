#include "processor/keys/distinct_set.h"

#include <array>
#include <new>
#include <numeric>

#include "base/util/long_step.h"

namespace weir::processor {

namespace {

// Roaring keeps a chunk of 65,536 numbers as a sorted array of up to 4,096 values, and as bits beyond that.
constexpr int64_t kRoaringChunkBytes = 96, kRoaringValueBytes = 3, kRoaringBitsBytes = 8192;
// Both are much smaller than a hash table, and much faster to merge. Bits are about as fast to insert into, but arrays
// are slow, so inserts make arrays only of large sets. A gap is the mean distance between two values; at 16, half of
// the chunks would still be arrays.
constexpr uint64_t kGapForBitsMax = 8, kGapForArraysMax = 1024, kValuesForArraysMin = 65'536;

/// std::sort would take longer than all the inserts that came before.
void radix_sort(std::vector<uint32_t>& values) {
  std::vector<uint32_t> sorted(values.size());
  for (int shift = 0; shift < 32; shift += 8, values.swap(sorted)) {
    std::array<size_t, 257> places{};
    for (const uint32_t v : values) ++places[(v >> shift & 0xFF) + 1];
    std::partial_sum(places.begin(), places.end(), places.begin());
    for (const uint32_t v : values) sorted[places[v >> shift & 0xFF]++] = v;
  }
}

}  // namespace

bool DistinctSet::suits_bitmap(size_t size, Range range) {
  return size >= kDenseValuesMin && range.span() <= UINT32_MAX && range.span() < kGapForArraysMax * size;
}

bool DistinctSet::inserts_suit_bitmap() const {
  return size() >= kValuesForArraysMin || range_.span() < kGapForBitsMax * size();
}

int64_t DistinctSet::bytes() const {
  const auto values = static_cast<int64_t>(size());
  if (!dense_) return values * kHashedBytes;
  const int64_t chunks = (range_.max >> 16) - (range_.min >> 16) + 1;
  return (chunks + 1) * kRoaringChunkBytes + std::min(values * kRoaringValueBytes, chunks * kRoaringBitsBytes);
}

DistinctSet::Dense DistinctSet::to_dense() const {
  std::vector<uint32_t> values;
  values.reserve(sparse_.size());
  sparse_.each([&](uint64_t v) { values.push_back(static_cast<uint32_t>(v)); });
  radix_sort(values);
  Dense dense{{roaring_bitmap_create(), roaring_bitmap_free}, values.size()};
  if (!dense.bitmap) throw std::bad_alloc();
  roaring_bitmap_add_many(dense.bitmap.get(), values.size(), values.data());
  return dense;
}

void DistinctSet::make_dense() {
  if (dense_) return;
  dense_ = std::make_unique<Dense>(to_dense());
  sparse_ = {};
}

int64_t DistinctSet::condense() {
  const int64_t before = bytes();
  if (suits_bitmap(size(), range_)) make_dense();
  return bytes() - before;
}

int64_t DistinctSet::insert_dense(uint64_t v) {
  const Range wider = range_.with(v);
  const bool stays = suits_bitmap(dense_->size, wider);
  if (stays && !roaring_bitmap_add_checked(dense_->bitmap.get(), static_cast<uint32_t>(v))) return 0;
  const int64_t before = bytes();
  if (stays) {
    ++dense_->size;
  } else {
    ValueSet all;
    each_dense([&](uint64_t old) { all.insert(old); });
    all.insert(v);
    sparse_ = std::move(all);
    dense_.reset();
  }
  range_ = wider;
  return bytes() - before;
}

int64_t DistinctSet::merge(const DistinctSet& other) {
  const int64_t before = bytes();
  const Range all = range_.with(other.range_);
  if (other.size() >= kDenseValuesMin && suits_bitmap(std::max(size(), other.size()), all)) {
    make_dense();
    roaring_bitmap_or_inplace(dense_->bitmap.get(),
                              other.dense_ ? other.dense_->bitmap.get() : other.to_dense().bitmap.get());
    dense_->size = roaring_bitmap_get_cardinality(dense_->bitmap.get());
    range_ = all;
  } else {
    other.each([this](uint64_t v) {
      stop_if_overdue();
      insert(v);
    });
  }
  return bytes() - before;
}

void DistinctSet::each_dense(const std::function<void(uint64_t)>& f) const {
  std::vector<uint32_t> values(dense_->size);
  roaring_bitmap_to_uint32_array(dense_->bitmap.get(), values.data());
  const auto min = static_cast<uint64_t>(range_.min);
  for (const uint32_t low : values) f(min + (low - static_cast<uint32_t>(min)));
}

}  // namespace weir::processor
