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

/// The topics that hold the jobs, and the alert rules with their state. Unlike the internal topics, they take records
/// from clients, because the commands of `weir` write to them.
inline bool is_state_topic(std::string_view name) { return name == "__weir_jobs" || name == "__weir_alerts"; }

}  // namespace weir::replication
