#pragma once
#include <optional>
#include <vector>

#include "base/wire/messages/produce.h"
#include "broker/api/api.h"
#include "log/log_config.h"

namespace weir::broker {

/// Checks the batches of a produce request in advance, on a thread of the pool. It only saves the event loop work: a
/// batch that fails here is appended as it came, and gets its error then.
class ProduceChecks {
 public:
  /// Null if the request is cheaper to check here than on another thread.
  static std::shared_ptr<ProduceChecks> plan(const ApiRequest& request, const wire::ProduceRequest& body);
  /// On any thread.
  void run();
  /// The batch of partition `partition` of topic `topic` in the request, if it is ready for a log with this config.
  std::optional<Buffer> take(size_t topic, size_t partition, const log::LogConfig& config);

 private:
  struct Check {
    std::pair<size_t, size_t> place;
    log::LogConfig config;
    std::optional<Buffer> batch;
  };
  std::vector<Check> checks_;  // sorted by place
  WallMillis now_ = 0;
};

/// The topic of a produce request, which names it by id from version 13 on; null if it is unknown.
const replication::TopicImage* produced_topic(const ApiRequest& request,
                                              const wire::ProduceRequest::TopicProduceData& topic);
size_t record_bytes(const wire::ProduceRequest& body);

}  // namespace weir::broker
