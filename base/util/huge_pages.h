#pragma once
#include <cstddef>
#include <vector>

/// Memory on transparent huge pages, for large blocks that are soon used again. The kernel pins such a block for direct
/// I/O at half the cost, and a hash table in it misses the TLB far less often. Any thread may call these functions.
namespace weir::huge_pages {

/// Smaller blocks come from the ordinary allocator.
inline constexpr size_t kBlockBytesMin = 128 << 10;
/// Alignment of blocks of at least kBlockBytesMin.
inline constexpr size_t kAlignment = 4096;
/// Such a block takes a multiple of this size.
inline constexpr size_t kUnitBytes = 32 << 10;

/// The whole block may become resident at once. Throws std::bad_alloc.
void* allocate(size_t bytes);
/// `bytes`: as given to allocate(). 48 MiB, or as much as is in use, are kept; the rest goes back to the system.
void release(void* block, size_t bytes);
/// Reduces those 48 MiB to what was needed since the last call, or to 12 MiB. Call it regularly.
void trim();
/// Keeps none of them.
void release_unused();
/// Bytes taken from the system at present, used or not.
size_t mapped_bytes();

template <class T>
struct Allocator {
  using value_type = T;
  Allocator() = default;
  template <class U>
  Allocator(const Allocator<U>&) {}  // NOLINT: as std::allocator
  T* allocate(size_t count) { return static_cast<T*>(huge_pages::allocate(count * sizeof(T))); }
  void deallocate(T* block, size_t count) { release(block, count * sizeof(T)); }
  bool operator==(const Allocator&) const = default;
};

template <class T>
using Vector = std::vector<T, Allocator<T>>;

}  // namespace weir::huge_pages
