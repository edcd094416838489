// Sends the program's allocations through the cache of the calling thread, and counts them for the job or query that
// it works for. A sanitizer has its own operators.
#ifndef WEIR_SANITIZED
#include <malloc.h>

#include <new>

#include "base/util/block_cache.h"
#include "base/util/memory_account.h"

void* operator new(size_t bytes) {
  if (bytes >= weir::MemoryAccount::kRefusableBytes) weir::await_memory(bytes);
  for (;;) {
    if (void* block = weir::BlockCache::allocate(bytes)) {
      if (weir::t_memory_account) weir::count_memory(static_cast<int64_t>(::malloc_usable_size(block)));
      return block;
    }
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
}
void operator delete(void* block) noexcept {
  if (weir::t_memory_account) weir::count_memory(-static_cast<int64_t>(::malloc_usable_size(block)));
  weir::BlockCache::release(block);
}
void operator delete(void* block, size_t) noexcept { operator delete(block); }
#endif
