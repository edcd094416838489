#include "tools/loadgen/feed.h"

#include <chrono>
#include <optional>
#include <thread>

#include "base/util/clock.h"
#include "base/wire/messages/create_topics.h"
#include "tools/admin/client/producer.h"

namespace weir::loadgen {
namespace {

constexpr std::chrono::milliseconds kFeedTick{20};
constexpr size_t kFeedBatchMax = 5'000;  // records; about 600 KB

Status send_batch(client::Client& client, client::Producer& producer, const std::string& topic,
                  const std::vector<client::OutRecord>& batch) {
  TRY_ASSIGN(const PartitionId partition, client.retry([&] { return producer.partition_for(topic, std::nullopt); }));
  TRY(producer.send({topic, partition}, batch));
  return {};
}

}  // namespace

Result<client::Client> make_client(const std::string& brokers, const std::atomic<bool>& stop,
                                   const client::CommandConfig& config) {
  client::ClientOptions options;
  TRY_ASSIGN(options.bootstrap, client::parse_bootstrap(brokers));
  options.connection = {.connect_timeout_ms = 2'000, .request_timeout_ms = 5'000, .client_id = "loadgen"};
  if (!config.client_id.empty()) options.connection.client_id = config.client_id;
  options.connection.security = config.security;
  options.stop = &stop;
  return client::Client(std::move(options));
}

Status create_topic(client::Client& client, const std::string& name, int partitions) {
  wire::CreateTopicsRequest request;
  request.timeout_ms = client.options().connection.request_timeout_ms;
  request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = -1});
  return client.retry([&]() -> Status {
    TRY_ASSIGN(auto response, (client.call_any<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(request)));
    for (const auto& topic : response.topics) {
      if (static_cast<ErrorCode>(topic.error_code) != ErrorCode::topic_already_exists)
        TRY(client::answered(topic.error_code, name, topic.error_message));
    }
    return {};
  });
}

Result<Tally> feed(client::Client& client, const FeedOptions& options) {
  TRY(client.topic(options.topic, true));
  const client::ProducerOptions producing{.compression = wire::Compression::lz4};
  std::optional<client::Producer> producer(std::in_place, client, producing);
  Traffic traffic(options.traffic);
  Request next = traffic.next();
  Tally tally;
  double reported_s = 0;
  const auto started = std::chrono::steady_clock::now();
  for (bool done = false; !done && !*client.options().stop;) {
    const auto now = std::chrono::steady_clock::now();
    const int64_t now_ms = wall_clock_ms();
    tally.seconds = std::chrono::duration<double>(now - started).count();
    done = options.seconds > 0 && tally.seconds >= options.seconds;
    std::vector<client::OutRecord> batch;
    for (; next.at_s <= (done ? options.seconds : tally.seconds) && batch.size() < kFeedBatchMax;
         next = traffic.next()) {
      const int64_t at_ms = now_ms - static_cast<int64_t>((tally.seconds - next.at_s) * 1000);
      batch.push_back({.value = next.json(at_ms), .timestamp = at_ms});
    }
    const Status sent = batch.empty() ? Status{} : send_batch(client, *producer, options.topic, batch);
    if (!sent && !error_is_retriable(sent.code())) return sent.error();
    if (!sent) producer.emplace(client, producing);  // its sequence numbers are in doubt
    (sent ? tally.acknowledged : tally.failed) += batch.size();
    if (options.progress && tally.seconds - reported_s >= 10) {
      reported_s = tally.seconds;
      options.progress(tally);
    }
    if (batch.size() < kFeedBatchMax) std::this_thread::sleep_until(now + kFeedTick);
  }
  return tally;
}

}  // namespace weir::loadgen
