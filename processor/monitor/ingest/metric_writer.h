#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/service/loss_tally.h"
#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor::monitor {

using Metrics = std::vector<processor::MetricRecord>;

/// Writes metrics as records (docs/monitor/monitoring.md) to a topic, which it creates if necessary. All samples of a
/// series go to the same partition. Lives on the shard's thread.
class MetricWriter {
 public:
  /// The records are made on the thread of `encoder`.
  MetricWriter(service::Node& node, io::Runtime& encoder, std::string topic);

  /// From any thread. `done` is called on the shard's, once all metrics are written or some could not be.
  void write(Metrics metrics, std::function<void(Status)> done);
  /// Some callbacks may never come after this.
  void stop();
  const std::string& topic() const { return topic_; }

  /// Where samples get lost on their way to the topic.
  enum class Drop : uint8_t { pushed, scraped, statsd_line, statsd_packet, unwritten, read_only, count };
  /// `why` may name series, so it is left out where there is an authorizer.
  void count_dropped(Drop drop, size_t samples, std::string_view why = {});
  void count_unwritten(size_t samples, const Error& why);
  void add_losses(std::vector<service::Loss>& out) const { losses_.add_to(out, node_.runtime.wall_now()); }

  // The three steps of write(), for callers that are on the encoder's thread anyway.
  struct Batch {
    PartitionId partition = 0;
    Buffer bytes;
    std::vector<uint32_t> records;  // their places in the metrics
  };
  using Batches = std::vector<Batch>;
  /// `done` gets the number of partitions.
  void open(std::function<void(Result<size_t>)> done);
  /// On any thread. `chosen`: which of the metrics to write, in which order; null: all.
  static Batches encode(const Metrics& metrics, size_t partitions, WallMillis now,
                        const std::vector<uint32_t>* chosen = nullptr);
  /// `done` gets the base offset of each batch.
  void append(const Batches& batches, std::function<void(Result<std::vector<Offset>>)> done);

 private:
  service::Node& node_;
  io::Runtime& encoder_;
  const std::string topic_;
  const std::unique_ptr<service::Partitions> partitions_;
  service::LossTally losses_{node_.node_id()};
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
