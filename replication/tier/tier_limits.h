#pragma once
#include <cstddef>

#include "base/util/types.h"

namespace weir::replication {

/// The sizes and times of tiers. Only tests change them.
struct TierLimits {
  size_t object_bytes = 8 << 20;  // 128 requests for each GiB; a node with little memory writes smaller objects
  size_t chunk_bytes = 1 << 20;   // the unit of checksums, ranges and the cache; a consumer's default fetch takes one
  size_t index_fanout = 64;       // so many entries of one level become one of the next
  size_t memory_bytes = 0;        // 0: the node's budget decides
  size_t listing_names = 10'000;  // in one page
  Duration audit_interval = std::chrono::hours(24);
  Duration late_write_max = std::chrono::hours(1);  // how long after its request an object may still appear
};

}  // namespace weir::replication
