#include "base/util/huge_pages.h"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <bitset>
#include <cstdint>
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
constexpr size_t kUnitBytes = 32 << 10, kUnits = kSlabBytes / kUnitBytes;
constexpr size_t kEmptySlabsKept = 3, kEmptySlabsKeptUntilTrim = 12;  // or as many as are in use

/// Blocks larger than a slab have a mapping of their own. The others are cut from the oldest slab that has room, so
/// that the newest slabs become empty when less is needed.
class Pool {
 public:
  void* allocate(size_t bytes) {
    if (bytes > kSlabBytes) return map(round_up(bytes, kSmallPageBytesMax));
    const std::lock_guard lock(mutex_);
    const Units run = run_of(bytes);
    const size_t last = kUnits - run.count();
    for (Slab& slab : slabs_) {
      if (slab.used.count() > last) continue;
      for (size_t at = 0; at <= last; ++at) {
        if (slab.used[at] || (slab.used & run << at).any()) continue;
        slab.used |= run << at;
        return slab.bytes + at * kUnitBytes;
      }
    }
    return slabs_.emplace_back(Slab{map(kSlabBytes), run}).bytes;
  }

  void release(uint8_t* block, size_t bytes) {
    if (bytes > kSlabBytes) return unmap(block, round_up(bytes, kSmallPageBytesMax));
    std::unique_lock lock(mutex_);
    const auto slab = std::find_if(slabs_.begin(), slabs_.end(),
                                   [&](const Slab& s) { return block >= s.bytes && block < s.bytes + kSlabBytes; });
    CHECK(slab != slabs_.end(), "released a block that belongs to no slab");
    const Units run = run_of(bytes) << static_cast<size_t>(block - slab->bytes) / kUnitBytes;
    CHECK((slab->used & run) == run, "a block is released twice", bytes);
    slab->used &= ~run;
    slab->released = true;
    keep_empty(std::max(kEmptySlabsKeptUntilTrim, used_slabs()), lock);
  }

  void trim() {
    std::unique_lock lock(mutex_);
    size_t needed = 0;
    for (Slab& slab : slabs_) needed += std::exchange(slab.released, false) && slab.used.none();
    keep_empty(std::max({needed, kEmptySlabsKept, used_slabs()}), lock);
  }

  void release_unused() {
    std::unique_lock lock(mutex_);
    keep_empty(0, lock);
  }

  size_t mapped_bytes() const { return mapped_bytes_; }

 private:
  using Units = std::bitset<kUnits>;
  struct Slab {
    uint8_t* bytes;
    Units used;
    bool released = false;  // a block, since the last trim()
  };

  /// As many empty ones are worth keeping: a double-buffering reader needs them again at once.
  size_t used_slabs() const {
    return static_cast<size_t>(std::ranges::count_if(slabs_, [](const Slab& s) { return s.used.any(); }));
  }

  void keep_empty(size_t kept, std::unique_lock<std::mutex>& lock) {
    auto empty = [](const Slab& s) { return s.used.none(); };
    while (true) {
      const auto empties = static_cast<size_t>(std::ranges::count_if(slabs_, empty));
      if (empties <= kept) return;
      const auto newest = std::prev(std::find_if(slabs_.rbegin(), slabs_.rend(), empty).base());
      uint8_t* const unused = newest->bytes;
      slabs_.erase(newest);
      lock.unlock();  // an event loop may be waiting
      unmap(unused, kSlabBytes);
      lock.lock();
    }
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
  std::vector<Slab> slabs_;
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
