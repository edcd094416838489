#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/service/node.h"
#include "processor/monitor/series/metric_record.h"

namespace weir::processor::monitor {

using Metrics = std::vector<processor::MetricRecord>;

/// Writes metrics as records (docs/monitoring.md) to a topic, which it creates if necessary. All samples of a series go
/// to the same partition. Lives on the shard's thread.
class MetricWriter {
 public:
  /// The records are made on the thread of `encoder`.
  MetricWriter(service::Node& node, io::Runtime& encoder, std::string topic);

  /// From any thread. `done` is called on the shard's, once all metrics are written or some could not be.
  void write(Metrics metrics, std::function<void(Status)> done);
  /// Some calls of `done` may never come after this.
  void stop();

 private:
  using Done = std::function<void(Status)>;
  using Batches = std::vector<std::pair<PartitionId, Buffer>>;
  static Batches encode(const Metrics& metrics, size_t partitions, WallMillis now);
  void begin(std::shared_ptr<const Metrics> metrics, Done done);
  void append(Batches batches, Done done);

  service::Node& node_;
  io::Runtime& encoder_;
  const std::string topic_;
  const std::unique_ptr<service::Partitions> partitions_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::monitor
