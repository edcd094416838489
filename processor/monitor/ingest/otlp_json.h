#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"

/// OTLP in JSON is translated to protobuf, so that one reader decides what both mean.
namespace weir::processor {

struct TranslatedOtlp {
  std::string protobuf;
  size_t refused = 0;  // log records or points that cannot be read, and are left out
  std::string why;     // for the first of them; it has none of the sender's text
};

/// A resource, a scope, a point or a log record may have this much JSON. Its parser needs 14 times as much memory.
inline constexpr size_t kOtlpPartBytesMax = 4 << 20;

/// Invalid Unicode is mended. A value of an attribute, or a field of a log record, that has the wrong type is kept as
/// text. Errors: malformed if the text around the records is not JSON; message_too_large.
Result<TranslatedOtlp> otlp_logs_from_json(std::string_view request, size_t part_bytes_max = kOtlpPartBytesMax);
Result<TranslatedOtlp> otlp_metrics_from_json(std::string_view request);

}  // namespace weir::processor
