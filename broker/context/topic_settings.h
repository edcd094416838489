#pragma once
#include "base/config/config.h"
#include "replication/controller/quorum_node.h"
#include "replication/partition/replica_manager.h"

namespace weir::broker {

/// The config layers of a topic: from the image and from this node's config file. They point into both arguments, which
/// must outlive them.
config::Layers layers_of_topic(const replication::MetadataImage& image, const config::BrokerConfig& broker,
                               const std::string& topic);
config::Layers layers_of_group(const replication::MetadataImage& image, const config::BrokerConfig& broker,
                               const std::string& group);
config::Layers layers_of_broker(const replication::MetadataImage& image, const config::BrokerConfig& broker,
                                BrokerId id);

/// weir.flush, unless flush.messages or flush.ms sets a limit: syncing before the acknowledgement satisfies any such
/// limit.
log::FlushPolicy flush_policy(const config::TopicConfig& topic);
/// The settings that the log and replication use for a topic.
replication::TopicSettings topic_settings(const replication::MetadataImage& image, const config::BrokerConfig& broker,
                                          const std::string& topic);
/// The value that a numeric broker key has now, with what was set at run time.
int64_t broker_number(const replication::MetadataImage& image, const config::BrokerConfig& broker, const char* name);
replication::ThrottleRates throttle_rates(const replication::MetadataImage& image, const config::BrokerConfig& broker);

/// The controller's view of base/config.
replication::ConfigRules config_rules(const config::BrokerConfig& broker);

}  // namespace weir::broker
