#include "base/util/huge_pages.h"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <bitset>
#include <cstdint>
#include <functional>
#include <mutex>
#include <new>
#include <utility>

#include "base/util/bytes.h"
#include "base/util/check.h"
#include "base/util/memory_account.h"

namespace weir::huge_pages {
namespace {

#ifndef __has_feature
#define __has_feature(feature) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)  // GCC, Clang
constexpr bool kPooled = false;  // the sanitizer has to see where blocks begin and end
#else
constexpr bool kPooled = true;
#endif

constexpr size_t kPageBytes = 2 << 20, kSlabBytes = 2 * kPageBytes;
constexpr size_t kSmallPageBytesMax = 64 << 10;  // on arm64; munmap() can only cut between pages
constexpr size_t kUnits = kSlabBytes / kUnitBytes;
constexpr size_t kEmptySlabsKept = 3, kEmptySlabsKeptUntilTrim = 12;  // or as many as are in use
constexpr size_t kUnmapsPerTrimMax = 128;  // Unmapping a whole cache at once would stop the event loop.

/// Blocks larger than a slab have a mapping of their own. The others are cut from the highest slab that has room, so
/// that the lowest, which are usually the newest, become empty when less is needed.
class Pool {
 public:
  void* allocate(size_t bytes) {
    if (bytes > kSlabBytes) return map(round_up(bytes, kSmallPageBytesMax));
    const std::lock_guard lock(mutex_);
    const Units run = run_of(bytes);
    const size_t units = run.count();
    for (Slab& slab : slabs_) {
      if (slab.gap_max < units) continue;
      for (size_t at = 0; at + units <= kUnits; ++at) {
        if (slab.used[at] || (slab.used & run << at).any()) continue;
        if (slab.used.none()) --empty_slabs_;
        slab.used |= run << at;
        return slab.bytes + at * kUnitBytes;
      }
      slab.gap_max = units - 1;
    }
    uint8_t* const bytes_of_new = map(kSlabBytes);
    return slabs_.insert(highest_up_to(bytes_of_new), Slab{bytes_of_new, run})->bytes;
  }

  void release(uint8_t* block, size_t bytes) {
    if (bytes > kSlabBytes) return unmap(block, round_up(bytes, kSmallPageBytesMax));
    std::unique_lock lock(mutex_);
    const auto slab = highest_up_to(block);
    CHECK(slab != slabs_.end() && block < slab->bytes + kSlabBytes, "released a block that belongs to no slab");
    const Units run = run_of(bytes) << static_cast<size_t>(block - slab->bytes) / kUnitBytes;
    CHECK((slab->used & run) == run, "a block is released twice", bytes);
    slab->used &= ~run;
    slab->gap_max = kUnits - slab->used.count();
    slab->released = true;
    if (slab->used.none()) ++empty_slabs_;
    keep_empty(std::max(kEmptySlabsKeptUntilTrim, used_slabs()), lock);
  }

  void trim() {
    std::unique_lock lock(mutex_);
    unmaps_left_ = kUnmapsPerTrimMax;
    size_t needed = 0;
    for (Slab& slab : slabs_) needed += std::exchange(slab.released, false) && slab.used.none();
    keep_empty(std::max({needed, kEmptySlabsKept, used_slabs()}), lock);
  }

  void release_unused() {
    std::unique_lock lock(mutex_);
    while (empty_slabs_ > 0) unmap_empty(lock);
  }

  size_t mapped_bytes() const { return mapped_bytes_; }

 private:
  using Units = std::bitset<kUnits>;
  struct Slab {
    uint8_t* bytes;
    Units used;
    size_t gap_max = kUnits;  // no free run is longer, so that a search passes thousands of full slabs quickly
    bool released = false;    // a block, since the last trim()
  };

  /// As many empty ones are worth keeping: a double-buffering reader needs them again at once.
  size_t used_slabs() const { return slabs_.size() - empty_slabs_; }

  std::vector<Slab>::iterator highest_up_to(const uint8_t* address) {
    return std::ranges::lower_bound(slabs_, address, std::greater<>(), &Slab::bytes);
  }

  void keep_empty(size_t kept, std::unique_lock<std::mutex>& lock) {
    while (empty_slabs_ > kept && unmaps_left_ > 0) {
      --unmaps_left_;
      unmap_empty(lock);
    }
  }

  void unmap_empty(std::unique_lock<std::mutex>& lock) {
    const auto is_empty = [](const Slab& s) { return s.used.none(); };
    const auto lowest = std::prev(std::find_if(slabs_.rbegin(), slabs_.rend(), is_empty).base());
    uint8_t* const unused = lowest->bytes;
    slabs_.erase(lowest);
    --empty_slabs_;
    lock.unlock();  // an event loop may be waiting
    unmap(unused, kSlabBytes);
    lock.lock();
  }

  static Units run_of(size_t bytes) { return ~Units() >> (kUnits - round_up(bytes, kUnitBytes) / kUnitBytes); }

  /// A huge page has to begin at a multiple of its size, which older kernels do not arrange by themselves.
  uint8_t* map(size_t bytes) {
    void* mapping = ::mmap(nullptr, bytes + kPageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mapping == MAP_FAILED) throw std::bad_alloc();
    const auto address = reinterpret_cast<uintptr_t>(mapping);
    const size_t lead = round_up(address, kPageBytes) - address;
    uint8_t* begin = static_cast<uint8_t*>(mapping) + lead;
    if (lead > 0) ::munmap(mapping, lead);
    ::munmap(begin + bytes, kPageBytes - lead);
    ::madvise(begin, bytes, MADV_HUGEPAGE);  // on failure, the mapping uses small pages
    mapped_bytes_ += bytes;
    return begin;
  }

  void unmap(uint8_t* begin, size_t bytes) {
    ::munmap(begin, bytes);
    mapped_bytes_ -= bytes;
  }

  std::mutex mutex_;
  std::vector<Slab> slabs_;  // by falling address
  size_t empty_slabs_ = 0, unmaps_left_ = kUnmapsPerTrimMax;
  std::atomic<size_t> mapped_bytes_ = 0;
};

/// Never destroyed: other threads may release blocks while the process exits.
Pool& pool() {
  static Pool* const pool = new Pool;
  return *pool;
}

}  // namespace

void* allocate(size_t bytes) {
  if (bytes < kBlockBytesMin) return ::operator new(bytes);
  await_memory(bytes);
  count_memory(static_cast<int64_t>(bytes));
  const WithoutMemoryAccount under_lock;
  return kPooled ? pool().allocate(bytes) : ::operator new(bytes, std::align_val_t(kAlignment));
}

void release(void* block, size_t bytes) {
  if (bytes < kBlockBytesMin) return ::operator delete(block);
  count_memory(-static_cast<int64_t>(bytes));
  kPooled ? pool().release(static_cast<uint8_t*>(block), bytes)
          : ::operator delete(block, std::align_val_t(kAlignment));
}

void trim() { pool().trim(); }

void release_unused() { pool().release_unused(); }

size_t mapped_bytes() { return pool().mapped_bytes(); }

}  // namespace weir::huge_pages
