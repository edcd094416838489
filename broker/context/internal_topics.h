#pragma once
#include <string>

#include "base/cluster/own_topics.h"
#include "replication/metadata/image.h"

namespace weir::broker {

/// Of the internal topics, only that of the offsets has records in transactions.
inline bool takes_transactions(const std::string& topic) {
  return topic == kOffsetsTopic || !is_coordinator_topic(topic);
}

/// The partition that a group or transactional id belongs to: Kafka's abs(String.hashCode()) % partitions, over UTF-16.
PartitionId partition_of_key(const std::string& key, size_t partitions);
/// The same in an internal topic; -1 if the topic does not exist.
PartitionId coordinator_partition(const replication::MetadataImage& image, const char* topic, const std::string& key);
/// The leader of that partition; kNoBroker if there is none.
BrokerId coordinator_of(const replication::MetadataImage& image, const char* topic, const std::string& key);

}  // namespace weir::broker
