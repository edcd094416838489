#pragma once
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "processor/monitor/ingest/push_protocol.h"

namespace weir::processor::monitor {

/// A request with OpenTelemetry's logs, as batches for one partition.
struct PushedLogs {
  /// Each record repeats its resource, so a small request can make much. These limit the JSON of all its records, and
  /// their compressed batches. The second keeps what is stored close to what the sender's quota is charged.
  static constexpr size_t kJsonPerBodyByte = 4, kJsonBytesFree = 32 << 20;
  static constexpr size_t kStoredPerSentByte = 16, kStoredBytesFree = 64 << 10;
  /// This limits the time that a request of tiny records takes.
  static constexpr size_t kRecordsMax = 2'000'000;

  /// `batch_bytes_max` is the topic's limit. A record that is malformed or beyond a limit is refused, and the others
  /// are taken. Errors: malformed, message_too_large, unsupported_compression_type.
  static Result<PushedLogs> decode(const service::Request& request, size_t batch_bytes_max, WallMillis now);
  /// PushFormat::otlp or PushFormat::otlp_json.
  static PushFormat format_of(const service::Request& request);
  /// The response once all batches are acknowledged.
  service::Reply reply(PushFormat format) const;

  std::vector<Buffer> batches;
  size_t stored_bytes = 0;
  size_t taken = 0, refused = 0;  // records
  std::string why;                // for the first that was refused; it has none of the sender's text
};

}  // namespace weir::processor::monitor
