#include "broker/context/wire_error.h"

namespace weir::broker {

ErrorCode wire_error(ErrorCode code) {
  if (static_cast<int16_t>(code) >= -1) return code;
  switch (code) {
    case ErrorCode::io_error:
    case ErrorCode::no_space:
      return ErrorCode::kafka_storage_error;
    case ErrorCode::truncated:
    case ErrorCode::malformed:
    case ErrorCode::invalid_argument:
      return ErrorCode::invalid_request;
    case ErrorCode::cancelled:
    case ErrorCode::closed:
    case ErrorCode::connection_failed:
      return ErrorCode::request_timed_out;
    case ErrorCode::not_found:
      return ErrorCode::unknown_topic_or_partition;
    default:
      return ErrorCode::unknown_server_error;
  }
}

}  // namespace weir::broker
