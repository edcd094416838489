#include "processor/monitor/ingest/metric_writer.h"

#include <fmt/format.h>
#include <array>

#include "base/text/printable.h"
#include "base/util/contain.h"
#include "base/util/gather.h"
#include "base/util/murmur2.h"
#include "base/wire/record_batch.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kBatchBytes = 512 << 10;  // before compression
constexpr Duration kTimeout = std::chrono::seconds(10);

constexpr std::array kDropTexts = {
    "They were pushed over HTTP and refused; their sender was told why.",
    "They were scraped and not kept; GET /api/v1/targets shows the target.",
    "StatsD lines were malformed, changed the type of a series, or were beyond 20,000 series or a quarter of "
    "weir.memory.bytes. The node's log quotes one; correct its sender.",
    "StatsD packets came faster than they were read. Put more lines into each packet, or raise net.core.rmem_max.",
    "The topic did not take them in time, so their series have a gap.",
    "The topic is a read-only copy. Send them to the mirror's source, or finish the cutover or restore."};
static_assert(kDropTexts.size() == static_cast<size_t>(MetricWriter::Drop::count));
constexpr std::array kDropSources = {"pushed", "scraped", "StatsD lines", "StatsD packets", "unwritten", "read-only"};
static_assert(kDropSources.size() == kDropTexts.size());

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
  lifetime_.end();
  partitions_->close();
}

void MetricWriter::count_dropped(Drop drop, size_t samples, std::string_view why) {
  if (samples == 0) return;
  const auto index = static_cast<size_t>(drop);
  std::string detail = kDropTexts[index];
  if (!why.empty() && !node_.authority.enforces()) detail += " The last reason: " + printable(why.substr(0, 300)) + ".";
  // What keeps a topic from being written is a problem of its own for as long as it lasts.
  const auto severity = drop == Drop::unwritten ? service::Severity::info : service::Severity::warning;
  losses_.count({"samples_lost",
                 topic_,
                 kDropSources[index],
                 0,
                 static_cast<int64_t>(samples),
                 std::move(detail),
                 severity,
                 {.topic = topic_}},
                node_.runtime.wall_now());
}

void MetricWriter::count_unwritten(size_t samples, const Error& why) {
  count_dropped(why.code == ErrorCode::policy_violation ? Drop::read_only : Drop::unwritten, samples, why.message());
}

void MetricWriter::write(Metrics metrics, std::function<void(Status)> done) {
  done = [this, alive = lifetime_.watch(), samples = metrics.size(), tell = std::move(done)](const Status& written) {
    if (!written && alive) count_unwritten(samples, written.error());
    tell(written);
  };
  const auto shared = std::make_shared<const Metrics>(std::move(metrics));
  node_.runtime.post([this, alive = lifetime_.watch(), shared, done = std::move(done)] {
    if (!alive) return done(ErrorCode::broker_not_available);
    open([this, alive, shared, done](const Result<size_t>& partitions) {
      if (!partitions) return done(partitions.error());
      encoder_.post([this, alive, shared, done, &shard = node_.runtime, now = node_.runtime.wall_now(),
                     partitions = *partitions] {
        auto batches = contain("metrics", [&]() -> Result<Batches> { return encode(*shared, partitions, now); });
        shard.post([this, alive, done, batches = std::move(batches)] {
          if (!batches) return done(batches.error());
          if (alive) append(*batches, [done](const auto& written) { done(written ? Status() : written.error()); });
        });
      });
    });
  });
}

void MetricWriter::open(std::function<void(Result<size_t>)> done) {
  node_.ensure_topic(topic_, lifetime_.guard([this, done = std::move(done)](ErrorCode code) {
    const auto topic = node_.topic(topic_);
    if (code != ErrorCode::none || !topic) return done(topic ? code : ErrorCode::leader_not_available);
    done(topic->partitions);
  }));
}

MetricWriter::Batches MetricWriter::encode(const Metrics& metrics, size_t partitions, WallMillis now,
                                           const std::vector<uint32_t>* chosen) {
  const wire::RecordBatchBuilder::Options options{.compression = wire::Compression::zstd};
  std::vector<wire::RecordBatchBuilder> open(partitions, wire::RecordBatchBuilder(options));
  std::vector<std::vector<uint32_t>> places(partitions);
  Batches out;
  auto close = [&](size_t partition) {
    out.push_back({static_cast<PartitionId>(partition), open[partition].build(), std::exchange(places[partition], {})});
    open[partition] = wire::RecordBatchBuilder(options);
  };
  for (uint32_t i = 0; i < (chosen ? chosen->size() : metrics.size()); ++i) {
    const uint32_t place = chosen ? (*chosen)[i] : i;
    const std::string key = key_of(metrics[place].labels);
    const size_t partition = partition_of_key(as_bytes(key), partitions);
    open[partition].append(now, as_bytes(key), as_bytes(to_json(metrics[place])));
    places[partition].push_back(place);
    if (open[partition].size_in_bytes() >= kBatchBytes) close(partition);
  }
  for (size_t p = 0; p < partitions; ++p)
    if (!open[p].empty()) close(p);
  return out;
}

void MetricWriter::append(const Batches& batches, std::function<void(Result<std::vector<Offset>>)> done) {
  const auto ask = [&](size_t i, auto answered) {
    partitions_->append(TopicPartition{topic_, batches[i].partition}, batches[i].bytes, kTimeout, std::move(answered));
  };
  gather<Offset>(batches.size(), ask, std::move(done));
}

}  // namespace weir::processor::monitor
