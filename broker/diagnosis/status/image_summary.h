#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/config/config.h"
#include "base/views/views.h"
#include "replication/metadata/image.h"

namespace weir::broker {

/// What views need of the metadata. It takes a pass over all partitions, so it is kept while the image stays.
struct ImageSummary {
  struct Load {
    int32_t replicas = 0, leaders = 0;
    int64_t under_replicated = 0, moving = 0;  // These count the partitions that the node leads.
  };
  std::vector<service::TopicView> topics;
  size_t partitions = 0;
  std::map<BrokerId, Load> loads;   // kNoBroker leads the partitions without a leader
  std::set<std::string> unsettled;  // topics with a partition that moves, or lacks a leader or a replica

  Load load_of(BrokerId node) const { return loads.contains(node) ? loads.at(node) : Load(); }
};

ImageSummary summary_of_image(const replication::MetadataImage& image, const config::BrokerConfig& config);

}  // namespace weir::broker
