#pragma once
#include <optional>
#include <string>

#include "base/service/routes.h"
#include "base/util/types.h"
#include "processor/monitor/ingest/pushed_metrics.h"

/// How the protocols that push metrics name their formats, and which responses they prescribe.
namespace weir::processor::monitor {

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
/// The response if the request has failed as a whole. Its route then words it with one of the next two.
service::Reply push_error(const Error& error);
void word_otlp_error(std::string_view content_type, service::Reply& error);
void word_remote_write_error(std::string_view content_type, service::Reply& error);
/// "2 of 5 samples were refused: …". Precondition: something is refused.
std::string push_refusal(PushFormat format, const PushedMetrics& metrics);

}  // namespace weir::processor::monitor
