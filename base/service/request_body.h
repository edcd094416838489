#pragma once
#include <string>

#include "base/service/routes.h"
#include "base/util/buffer.h"

/// The compressed bodies of requests that send metrics, logs or lines.
namespace weir::service {

/// `encoding` is a Content-Encoding in lower case. Errors: unsupported_compression_type, malformed, and
/// message_too_large if the result would have more than `most` bytes.
Result<Buffer> decompress_body(const std::string& encoding, ConstBytes body, size_t most);

/// The body as it was before its Content-Encoding, if it has one. Errors: those of decompress_body().
Result<Buffer> plain_body(const Request& request, size_t most);

}  // namespace weir::service
