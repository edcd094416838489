#include "processor/monitor/channels/record_sender.h"

#include <vector>

#include "base/util/murmur2.h"
#include "base/wire/record_batch.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kTimeout = std::chrono::seconds(10);

Attempt failed(const Error& error) { return {"the topic: " + error.message(), true}; }

}  // namespace

void RecordSender::stop() {
  lifetime_.end();
  partitions_->close();
}

void RecordSender::send(processor::alert::ChannelRequest request, std::string key, std::function<void(Attempt)> done) {
  node_.runtime.post(
      lifetime_.guard([this, request = std::move(request), key = std::move(key), done = std::move(done)]() mutable {
        const std::string topic = request.url;
        node_.ensure_topic(topic, lifetime_.guard([this, request = std::move(request), key = std::move(key),
                                                   done = std::move(done)](ErrorCode code) {
          code == ErrorCode::none ? append(request, key, done) : done(failed(code));
        }));
      }));
}

void RecordSender::append(const processor::alert::ChannelRequest& request, const std::string& key,
                          std::function<void(Attempt)> done) {
  const auto topic = node_.topic(request.url);
  if (!topic) return done(failed(ErrorCode::unknown_topic_or_partition));
  std::vector<wire::RecordHeaderView> headers;
  for (const auto& [name, value] : request.headers) headers.push_back({name, as_bytes(value)});
  wire::RecordBatchBuilder batch;
  batch.append(node_.runtime.wall_now(), as_bytes(key), as_bytes(request.body), headers);
  const auto partition = static_cast<PartitionId>(partition_of_key(as_bytes(key), topic->partitions));
  partitions_->append(
      TopicPartition{request.url, partition}, batch.build(), kTimeout,
      [done = std::move(done)](Result<Offset> written) { done(written ? Attempt{} : failed(written.error())); });
}

}  // namespace weir::processor::monitor
