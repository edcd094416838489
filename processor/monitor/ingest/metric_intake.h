#pragma once
#include <functional>
#include <memory>

#include "base/service/backend.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::main {

/// Decompresses and decodes what a client has pushed. Errors: malformed, message_too_large, invalid_request.
Result<processor::PushedMetrics> decode_push(const web::MetricPush& push, WallMillis now);

/// Takes metrics that other programs push over HTTP. Lives on the shard's thread.
class MetricIntake {
 public:
  /// While requests with this many bytes are in progress, others are refused.
  static constexpr size_t kBytesMax = 32 << 20;
  /// Requests are decoded on the thread of `decoder`.
  MetricIntake(broker::Services& node, io::Runtime& decoder, MetricWriter& writer)
      : runtime_(node.runtime), decoder_(decoder), writer_(writer) {}

  /// `done` gets the number of samples once all are written. From any thread; `done` is called on the shard's. Errors:
  /// those of decode_push(); invalid_request if some samples were refused and the others are written; retriable ones.
  void push(web::MetricPush push, std::function<void(Result<size_t>)> done);
  void stop() { *alive_ = false; }

 private:
  using Done = std::function<void(Result<size_t>)>;
  void take(web::MetricPush push, Done done);
  void write(processor::PushedMetrics metrics, Done done);

  io::Runtime& runtime_;
  io::Runtime& decoder_;
  MetricWriter& writer_;
  size_t bytes_in_progress_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::main
