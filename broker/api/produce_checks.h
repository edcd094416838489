#pragma once
#include <optional>
#include <vector>

#include "base/wire/messages/produce.h"
#include "broker/api/api.h"
#include "log/log_config.h"

namespace weir::broker {

/// The batches of a produce request from `begin` to before `end`.
struct BatchRange {
  using Place = std::pair<size_t, size_t>;  // the indexes of a topic, and of a partition in it
  Place begin{0, 0}, end{SIZE_MAX, 0};

  /// Calls `visit(place, topic, data)` for each of them, while it returns true.
  template <class Visit>
  void for_each(const wire::ProduceRequest& body, const Visit& visit) const {
    for (Place at = begin; at < end && at.first < body.topic_data.size(); at = {at.first + 1, 0}) {
      const auto& topic = body.topic_data[at.first];
      for (; at < end && at.second < topic.partition_data.size(); ++at.second) {
        if (!visit(at, topic, topic.partition_data[at.second])) return;
      }
    }
  }
};

/// Checks batches of a produce request in advance, on a thread of the pool. It only saves the event loop work: a
/// batch that fails here is appended as it came, and gets its error then.
class ProduceChecks {
 public:
  /// Null if the batches are cheaper to check here than on another thread, and their size is known.
  static std::shared_ptr<ProduceChecks> plan(const ApiRequest& request, const wire::ProduceRequest& body,
                                             const BatchRange& range);
  /// On any thread.
  void run();
  /// After that: the most that the logs will get.
  size_t bytes() const;
  /// The batch of partition `partition` of topic `topic` in the request, if it is ready for a log with this config.
  std::optional<Buffer> take(size_t topic, size_t partition, const log::LogConfig& config);

 private:
  struct Check {
    BatchRange::Place place;
    log::LogConfig config;
    std::optional<Buffer> batch;
    size_t most_bytes;
  };
  std::vector<Check> checks_;  // sorted by place
  WallMillis now_ = 0;
};

/// The topic of a produce request, which names it by id from version 13 on; null if it is unknown.
const replication::TopicImage* produced_topic(const ApiRequest& request,
                                              const wire::ProduceRequest::TopicProduceData& topic);
/// The most that the log may get for a batch: more than was sent if the topic has another codec.
size_t most_written(const ApiRequest& request, const wire::ProduceRequest::TopicProduceData& topic,
                    const wire::ProduceRequest::PartitionProduceData& data);

}  // namespace weir::broker
