#pragma once
#include <optional>
#include <string>

#include "base/service/routes.h"
#include "base/util/types.h"
#include "processor/monitor/ingest/pushed_metrics.h"

/// How the protocols that push metrics name their formats, and which responses they prescribe.
namespace weir::processor::monitor {

/// The limits of a body once it is decompressed. The parser of JSON needs several times as much.
inline constexpr size_t kProtobufBodyMax = 32 << 20, kJsonBodyMax = 8 << 20;

enum class PushFormat : uint8_t { records, otlp_json, otlp, remote_write, remote_write_2 };

/// Tells the format by path and Content-Type, or returns nothing. Only decode_push() recognizes OTLP's JSON at the path
/// of records.
std::optional<PushFormat> push_format(const service::Request& request);

/// Decompresses and decodes a body, and corrects the format. Errors: malformed, message_too_large,
/// unsupported_compression_type.
Result<PushedMetrics> decode_push(const service::Request& request, PushFormat& format, WallMillis now);

/// OTLP's response in protobuf, for metrics and for logs. With a `refusal`, it is a partial success.
service::Reply otlp_success(size_t refused, const std::string& refusal);
/// The response once the points that are not refused are stored.
service::Reply push_reply(PushFormat format, const PushedMetrics& metrics);
/// The response if the request has failed as a whole.
service::Reply push_reply(PushFormat format, const Error& error);
/// "2 of 5 samples were refused: …". Precondition: something is refused.
std::string push_refusal(PushFormat format, const PushedMetrics& metrics);

}  // namespace weir::processor::monitor
