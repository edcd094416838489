#include "log/checksum.h"

#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#define XXH_DISPATCH_DISABLE_REPLACE
#include <xxh_x86dispatch.h>
#define WEIR_XXH3_DISPATCH 1
#else
#include <xxhash.h>
#endif

#include <new>

namespace weir::log {

uint64_t xxh3(ConstBytes bytes, uint64_t seed) {
#ifdef WEIR_XXH3_DISPATCH
  return XXH3_64bits_withSeed_dispatch(bytes.data(), bytes.size(), seed);
#else
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
#endif
}

Xxh3Stream::Xxh3Stream(uint64_t seed) : state_(XXH3_createState()) {
  if (state_ == nullptr) throw std::bad_alloc();
  XXH3_64bits_reset_withSeed(state_, seed);
}

Xxh3Stream::~Xxh3Stream() { XXH3_freeState(state_); }

void Xxh3Stream::add(ConstBytes bytes) {
#ifdef WEIR_XXH3_DISPATCH
  XXH3_64bits_update_dispatch(state_, bytes.data(), bytes.size());
#else
  XXH3_64bits_update(state_, bytes.data(), bytes.size());
#endif
}

uint64_t Xxh3Stream::digest() const { return XXH3_64bits_digest(state_); }

}  // namespace weir::log
