#pragma once
#include <functional>
#include <memory>

#include "base/service/routes.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor::monitor {

/// Metrics that another program sends: the body of POST /v1/metrics or /api/v1/write.
struct MetricPush {
  enum class Format : uint8_t {
    json,  // our records, or OpenTelemetry's JSON
    otlp,  // OpenTelemetry's protobuf
    remote_write,
    remote_write_2,
  } format = Format::json;
  std::string encoding;  // Content-Encoding: "gzip", "snappy", …; empty: none
  std::string body;
};

/// Decompresses and decodes what a client has pushed. Errors: malformed, message_too_large, invalid_request.
Result<processor::PushedMetrics> decode_push(const MetricPush& push, WallMillis now);

/// Takes metrics that other programs push over HTTP. Lives on the shard's thread.
class MetricIntake {
 public:
  /// While requests with this many bytes are in progress, others are refused.
  static constexpr size_t kBytesMax = 32 << 20;
  /// Requests are decoded on the thread of `decoder`.
  MetricIntake(service::Node& node, io::Runtime& decoder, MetricWriter& writer)
      : runtime_(node.runtime), decoder_(decoder), writer_(writer) {}

  /// `done` gets the number of samples once all are written. From any thread; `done` is called on the shard's. Errors:
  /// those of decode_push(); invalid_request if some samples were refused and the others are written; retriable ones.
  void push(MetricPush push, std::function<void(Result<size_t>)> done);
  void add_routes(service::RouteTable& routes);
  void stop() { *alive_ = false; }

 private:
  using Done = std::function<void(Result<size_t>)>;
  void take(MetricPush push, Done done);
  void write(processor::PushedMetrics metrics, Done done);

  io::Runtime& runtime_;
  io::Runtime& decoder_;
  MetricWriter& writer_;
  size_t bytes_in_progress_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::monitor
