#include "base/util/process_memory.h"

#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <mutex>
#include <span>
#include <string>

#include "base/util/block_cache.h"

namespace weir {

#ifdef __GLIBC__
namespace {

std::atomic<size_t> kept_freed_bytes{0};

/// malloc_trim() skips the top of each arena but the main one. Only the release of a large block shrinks that, and only
/// if it exceeds the trim threshold.
void trim_arena_of_this_thread() {
  static std::mutex threshold;
  const std::lock_guard lock(threshold);
  ::mallopt(M_TRIM_THRESHOLD, 0);
  void* volatile block = std::malloc(128 << 10);
  std::free(block);
  keep_freed_memory(kept_freed_bytes);
}

}  // namespace
#endif

int64_t process_resident_bytes() {
  static const int file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  std::array<char, 256> text{};
  if (::pread(file, text.data(), text.size() - 1, 0) <= 0) return 0;
  const char* second = std::strchr(text.data(), ' ');  // proc(5): the second number counts the resident pages
  return second ? std::strtoll(second, nullptr, 10) * ::getpagesize() : 0;
}

void keep_freed_memory([[maybe_unused]] size_t bytes) {
#ifdef __GLIBC__
  const size_t kept = kept_freed_bytes = std::min<size_t>(bytes, 64 << 20);
  ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(kept / 2));
  ::mallopt(M_TRIM_THRESHOLD, static_cast<int>(kept));
#endif
}

void give_back_memory() {
  BlockCache::clear();
#ifdef __GLIBC__
  ::malloc_trim(0);
  if (kept_freed_bytes > 0) trim_arena_of_this_thread();
#endif
}

void give_back_startup_pages() {
  std::ifstream status("/proc/self/status");
  std::string line;
  while (std::getline(status, line) && !line.starts_with("TracerPid:")) continue;
  if (line != "TracerPid:\t0") return;  // a debugger's breakpoints are in these pages
  ::dl_iterate_phdr(
      [](dl_phdr_info* object, size_t, void*) {
        const auto page = static_cast<uintptr_t>(::getpagesize());
        for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
          if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
          const uintptr_t at = object->dlpi_addr + segment.p_vaddr;
          const uintptr_t begin = (at + page - 1) / page * page, end = (at + segment.p_filesz) / page * page;
          if (begin < end) ::madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
        }
        return 0;
      },
      nullptr);
}

}  // namespace weir
