#include "broker/api/produce_checks.h"

#include <algorithm>

#include "base/util/flatten.h"
#include "log/batch.h"
#include "log/validator.h"

namespace weir::broker {
namespace {

constexpr size_t kCodecCost = 512;  // Compressing or decompressing a byte costs this many plain ones.

/// Calls `visit(place, records, config)` for each batch of a partition that this node leads.
template <class Visit>
void for_each_led(const ApiRequest& request, const wire::ProduceRequest& body, const Visit& visit) {
  for (size_t t = 0; t < body.topic_data.size(); ++t) {
    const replication::TopicImage* topic = produced_topic(request, body.topic_data[t]);
    const auto& partitions = body.topic_data[t].partition_data;
    for (size_t i = 0; topic && i < partitions.size(); ++i) {
      replication::Partition* partition = request.node.replicas.find(topic->id, partitions[i].index);
      if (partition && partition->leads() && partitions[i].records)
        visit(std::pair(t, i), flatten(*partitions[i].records), partition->log().config());
    }
  }
}

}  // namespace

size_t record_bytes(const wire::ProduceRequest& body) {
  size_t bytes = 0;
  for (const auto& topic : body.topic_data)
    for (const auto& partition : topic.partition_data) bytes += partition.records ? chain_size(*partition.records) : 0;
  return bytes;
}

const replication::TopicImage* produced_topic(const ApiRequest& request,
                                              const wire::ProduceRequest::TopicProduceData& topic) {
  return request.version() >= 13 ? request.image().topic(topic.topic_id) : request.image().topic(topic.name);
}

std::shared_ptr<ProduceChecks> ProduceChecks::plan(const ApiRequest& request, const wire::ProduceRequest& body) {
  if (record_bytes(body) * kCodecCost < request.node.pool_bytes_min) return nullptr;  // saves the lookups
  size_t cost = 0;
  for_each_led(request, body, [&](auto, const Buffer& records, const log::LogConfig& config) {
    const auto batch = log::frame_batch(records, 0);
    const bool coded = batch && (batch->codec() != 0 ||
                                 config.compression.value_or(wire::Compression::none) != wire::Compression::none);
    cost += records.size() * (coded ? kCodecCost : 1);
  });
  if (cost < request.node.pool_bytes_min) return nullptr;
  auto checks = std::make_shared<ProduceChecks>();
  checks->now_ = request.node.runtime.wall_now();
  for_each_led(request, body, [&](auto place, Buffer records, const log::LogConfig& config) {
    const auto batch = log::frame_batch(records, 0);
    if (batch && batch->size() == records.size()) checks->checks_.push_back({place, config, std::move(records)});
  });
  return checks;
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
