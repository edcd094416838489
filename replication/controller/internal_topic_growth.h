#pragma once
#include "replication/controller/broker_sessions.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

struct TopicGrowth {
  MetadataRecords records;
  bool postponed = false;  // something could not be decided yet, so the caller asks again soon
};

/// Starts reassignments that add active brokers, from other racks first and no drained ones, to the partitions of
/// internal topics with too few replicas: Kafka's grow to the smallest factor that a live broker is configured with,
/// Weir's own to three. Nothing grows until every live broker has reported its settings, and no topic while any of its
/// partitions is being reassigned.
TopicGrowth grow_internal_topics(const ControllerContext& c, BrokerSessions& sessions);

}  // namespace weir::replication
