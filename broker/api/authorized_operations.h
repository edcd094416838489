#pragma once
#include <cstdint>

/// What a client may do with a resource, as the bit field of KIP-430. There are no ACLs, so it may do everything that
/// applies to the resource's type.
namespace weir::broker::authorized_operations {

// Bits, numbered as Kafka's AclOperation.
inline constexpr int32_t kRead = 1 << 3, kWrite = 1 << 4, kCreate = 1 << 5, kDelete = 1 << 6, kAlter = 1 << 7,
                         kDescribe = 1 << 8, kClusterAction = 1 << 9, kDescribeConfigs = 1 << 10,
                         kAlterConfigs = 1 << 11, kIdempotentWrite = 1 << 12;

inline constexpr int32_t kOnGroup = kRead | kDelete | kDescribe | kDescribeConfigs | kAlterConfigs;
inline constexpr int32_t kOnTopic = kOnGroup | kWrite | kCreate | kAlter;
inline constexpr int32_t kOnCluster = kCreate | kAlter | kDescribe | kClusterAction | kDescribeConfigs | kAlterConfigs |
                                      kIdempotentWrite;

}  // namespace weir::broker::authorized_operations
