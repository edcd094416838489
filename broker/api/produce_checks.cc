#include "broker/api/produce_checks.h"

#include <algorithm>

#include "base/util/flatten.h"
#include "log/batch.h"
#include "log/validator.h"

namespace weir::broker {
namespace {

constexpr size_t kCodecCost = 512;  // Compressing or decompressing a byte costs this many plain ones.

/// Null unless this node leads the partition.
const log::LogConfig* config_of_led(const ApiRequest& request, const wire::ProduceRequest::TopicProduceData& topic,
                                    PartitionId index) {
  const replication::TopicImage* known = produced_topic(request, topic);
  replication::Partition* partition = known ? request.node.replicas.find(known->id, index) : nullptr;
  return partition && partition->leads() ? &partition->log().config() : nullptr;
}

}  // namespace

size_t most_written(const ApiRequest& request, const wire::ProduceRequest::TopicProduceData& topic,
                    const wire::ProduceRequest::PartitionProduceData& data) {
  const Buffer records = data.records ? flatten(*data.records) : Buffer();
  const auto batch = log::frame_batch(records, 0);
  const log::LogConfig* config = batch && batch->codec() != 0 ? config_of_led(request, topic, data.index) : nullptr;
  const bool may_grow = config && config->compression && static_cast<int>(*config->compression) != batch->codec();
  return may_grow ? std::max<size_t>(records.size(), config->max_message_bytes) : records.size();
}

const replication::TopicImage* produced_topic(const ApiRequest& request,
                                              const wire::ProduceRequest::TopicProduceData& topic) {
  return request.version() >= 13 ? request.image().topic(topic.topic_id) : request.image().topic(topic.name);
}

std::shared_ptr<ProduceChecks> ProduceChecks::plan(const ApiRequest& request, const wire::ProduceRequest& body,
                                                   const BatchRange& range) {
  const auto for_each_led = [&](const auto& visit) {
    range.for_each(body, [&](BatchRange::Place place, const auto& topic, const auto& data) {
      const log::LogConfig* config = data.records ? config_of_led(request, topic, data.index) : nullptr;
      if (config) visit(place, flatten(*data.records), *config, most_written(request, topic, data));
      return true;
    });
  };
  size_t cost = 0;
  for_each_led([&](auto, const Buffer& records, const log::LogConfig& config, size_t most_bytes) {
    const auto batch = log::frame_batch(records, 0);
    const bool coded = batch && (batch->codec() != 0 ||
                                 config.compression.value_or(wire::Compression::none) != wire::Compression::none);
    cost += most_bytes * (coded ? kCodecCost : 1);
  });
  if (cost < request.node.pool_bytes_min) return nullptr;
  auto checks = std::make_shared<ProduceChecks>();
  checks->now_ = request.node.runtime.wall_now();
  for_each_led([&](auto place, Buffer records, const log::LogConfig& config, size_t most_bytes) {
    const auto batch = log::frame_batch(records, 0);
    if (batch && batch->size() == records.size())
      checks->checks_.push_back({place, config, std::move(records), most_bytes});
  });
  return checks;
}

size_t ProduceChecks::bytes() const {
  size_t bytes = 0;
  for (const Check& check : checks_) bytes += check.batch ? check.batch->size() : check.most_bytes;
  return bytes;
}

void ProduceChecks::run() {
  for (Check& check : checks_) check.batch = log::prepare_produced(std::move(*check.batch), check.config, now_);
}

std::optional<Buffer> ProduceChecks::take(size_t topic, size_t partition, const log::LogConfig& config) {
  const std::pair place(topic, partition);
  const auto check = std::ranges::lower_bound(checks_, place, {}, &Check::place);
  if (check == checks_.end() || check->place != place || check->config != config) return std::nullopt;
  return std::move(check->batch);
}

}  // namespace weir::broker
