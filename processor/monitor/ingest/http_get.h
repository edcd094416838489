#pragma once
#include <functional>
#include <string>

#include "base/io/runtime.h"

namespace weir::processor::monitor {

/// Fetches a page; `done` gets its body on the runtime's thread. Sends a request of HTTP/1.0, so the response ends with
/// the connection and has no chunks. Errors: connection_failed, request_timed_out, invalid_request if the status is not
/// 200, message_too_large.
void http_get(io::Runtime& runtime, io::Endpoint server, std::string path, size_t bytes_max, Duration timeout,
              std::function<void(Result<std::string>)> done);

}  // namespace weir::processor::monitor
