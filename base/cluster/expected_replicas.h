#pragma once
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/cluster/own_topics.h"

namespace weir {

/// With fewer replicas than this, the diagnosis and `weir balance` name a topic: `default.replication.factor`, as far
/// as the cluster has nodes. Weir's own topics grow by themselves, and those of the coordinators need at most three.
inline int64_t expected_replicas(std::string_view topic, int64_t default_factor, int64_t nodes) {
  if (is_own_topic(topic)) return 1;
  return std::min({default_factor, nodes, is_coordinator_topic(topic) ? 3 : nodes});
}

}  // namespace weir
