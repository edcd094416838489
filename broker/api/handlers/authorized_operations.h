#pragma once
#include <cstdint>

#include "base/auth/rights.h"

/// What a client may do with a resource, as the bit field of KIP-430. Handlers give all operations of the resource's
/// type, and guards narrow them.
namespace weir::broker::authorized_operations {

// Bits, numbered as auth::Operation.
inline constexpr int32_t kRead = 1 << 3, kWrite = 1 << 4, kCreate = 1 << 5, kDelete = 1 << 6, kAlter = 1 << 7,
                         kDescribe = 1 << 8, kClusterAction = 1 << 9, kDescribeConfigs = 1 << 10,
                         kAlterConfigs = 1 << 11, kIdempotentWrite = 1 << 12;

inline constexpr int32_t kOnGroup = kRead | kDelete | kDescribe | kDescribeConfigs | kAlterConfigs;
inline constexpr int32_t kOnTopic = kOnGroup | kWrite | kCreate | kAlter;
inline constexpr int32_t kOnCluster = kCreate | kAlter | kDescribe | kClusterAction | kDescribeConfigs | kAlterConfigs |
                                      kIdempotentWrite;
inline constexpr int32_t kNotGiven = INT32_MIN;

/// Clears the bits of what is not allowed. Without Describe on the cluster, a client learns none of the cluster's.
inline void narrow(int32_t& bits, const auth::Rights& rights, auth::ResourceType type, std::string_view name) {
  if (bits == kNotGiven) return;
  for (int8_t bit = 0; (bits >> bit) != 0; ++bit) {
    if ((bits & (1 << bit)) != 0 && !rights.may(static_cast<auth::Operation>(bit), type, name)) bits &= ~(1 << bit);
  }
  if (type == auth::ResourceType::cluster && (bits & kDescribe) == 0) bits = 0;
}

}  // namespace weir::broker::authorized_operations
