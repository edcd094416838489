#pragma once
#include <cstddef>
#include <cstdint>

#include "base/util/bytes.h"

namespace weir {

/// Kafka's hash of keys (murmur2, seed 0x9747b28c).
uint32_t murmur2(ConstBytes bytes);
/// The partition to which Kafka's clients send records with this key. `partitions` > 0.
inline size_t partition_of_key(ConstBytes key, size_t partitions) { return (murmur2(key) & 0x7fffffff) % partitions; }

}  // namespace weir
