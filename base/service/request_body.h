#pragma once
#include <string_view>

#include "base/service/routes.h"
#include "base/util/buffer.h"

/// The compressed bodies of requests that send metrics, logs or lines.
namespace weir::service {

/// OTLP's specification recommends this limit, before and after decompression.
inline constexpr size_t kPushedBodyBytesMax = 64 << 20;

/// A body as it was before its Content-Encoding.
struct PlainBody {
  std::string_view text;  // in `storage`, or else in the request
  Buffer storage{};
};

/// Decompresses the body if it has a Content-Encoding, or else if `assumed` names one. Errors:
/// unsupported_compression_type, malformed, and message_too_large if the result would have more than `most` bytes.
Result<PlainBody> plain_body(const Request& request, size_t most, std::string_view assumed = "");

}  // namespace weir::service
