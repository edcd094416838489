#pragma once
#include <string_view>

namespace weir::replication {

/// The topics in which coordinators keep their state.
inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionsTopic = "__transaction_state";
inline constexpr const char* kShareStateTopic = "__share_group_state";

inline bool is_internal_topic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionsTopic || name == kShareStateTopic;
}

}  // namespace weir::replication
