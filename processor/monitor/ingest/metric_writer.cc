#include "processor/monitor/ingest/metric_writer.h"

#include <fmt/format.h>

#include "base/util/murmur2.h"
#include "base/wire/record_batch.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kBatchBytes = 512 << 10;  // before compression
constexpr Duration kTimeout = std::chrono::seconds(10);

/// Producers with Kafka's partitioner send records with the same key to the same partition.
std::string key_of(const processor::Labels& labels) {
  std::string text;
  for (const processor::Label& l : labels) text.append(l.name).append("\0", 1).append(l.value).append("\0", 1);
  return fmt::format("{}/{:08x}", processor::metric_name(labels), murmur2(as_bytes(text)));
}

}  // namespace

MetricWriter::MetricWriter(service::Node& node, io::Runtime& encoder, std::string topic)
    : node_(node), encoder_(encoder), topic_(std::move(topic)), partitions_(node.partitions()) {}

void MetricWriter::stop() {
  *alive_ = false;
  partitions_->close();
}

void MetricWriter::write(Metrics metrics, Done done) {
  node_.runtime.post([this, alive = alive_, done = std::move(done),
                      shared = std::make_shared<const Metrics>(std::move(metrics))]() mutable {
    *alive ? begin(std::move(shared), std::move(done)) : done(ErrorCode::broker_not_available);
  });
}

void MetricWriter::begin(std::shared_ptr<const Metrics> metrics, Done done) {
  node_.ensure_topic(topic_, [this, alive = alive_, metrics, done = std::move(done)](ErrorCode code) {
    if (!*alive) return;
    const auto topic = node_.topic(topic_);
    if (code != ErrorCode::none || !topic) return done(topic ? code : ErrorCode::leader_not_available);
    encoder_.post([this, alive, metrics, done, &shard = node_.runtime, now = node_.runtime.wall_now(),
                   partitions = topic->partitions] {
      shard.post([this, alive, done, batches = encode(*metrics, partitions, now)]() mutable {
        if (*alive) append(std::move(batches), done);
      });
    });
  });
}

MetricWriter::Batches MetricWriter::encode(const Metrics& metrics, size_t partitions, WallMillis now) {
  const wire::RecordBatchBuilder::Options options{.compression = wire::Compression::zstd};
  std::vector<wire::RecordBatchBuilder> open(partitions, wire::RecordBatchBuilder(options));
  Batches out;
  auto close = [&](size_t partition) {
    out.emplace_back(static_cast<PartitionId>(partition), open[partition].build());
    open[partition] = wire::RecordBatchBuilder(options);
  };
  for (const processor::MetricRecord& r : metrics) {
    const std::string key = key_of(r.labels);
    const size_t partition = partition_of_key(as_bytes(key), partitions);
    open[partition].append(now, as_bytes(key), as_bytes(to_json(r)));
    if (open[partition].size_in_bytes() >= kBatchBytes) close(partition);
  }
  for (size_t p = 0; p < partitions; ++p)
    if (!open[p].empty()) close(p);
  return out;
}

void MetricWriter::append(Batches batches, Done done) {
  struct Progress {
    size_t open;
    Status status;
  };
  auto progress = std::make_shared<Progress>(Progress{batches.size() + 1, {}});
  auto on_written = [progress, done = std::move(done)](Result<Offset> written) {
    if (!written) progress->status = written.error();
    if (--progress->open == 0) done(progress->status);
  };
  for (auto& [partition, batch] : batches)
    partitions_->append(TopicPartition{topic_, partition}, std::move(batch), kTimeout, on_written);
  on_written(kNoOffset);
}

}  // namespace weir::processor::monitor
