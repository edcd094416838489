#pragma once
#include <array>
#include <functional>
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "base/util/types.h"

/// OpenTelemetry's ExportLogsServiceRequest (OTLP 1.x). docs/monitor/shipping.md describes the records.
namespace weir::processor {

/// The levels of the severity numbers from 1 on.
inline constexpr std::array<std::string_view, 6> kLogLevels = {"trace", "debug", "info", "warn", "error", "fatal"};
inline constexpr size_t kSeveritiesPerLevel = 4;
/// How many lists and maps may enclose a value.
inline constexpr int kLogValueDepthMax = 16;

/// Gets a log record as a JSON object, or else why it is refused.
using TakeLogRecord = std::function<Status(const Result<std::string>&)>;

/// The refusal of a record that its topic cannot take.
Error log_record_too_large();

/// Calls `take` for each log record of a request in protobuf, until it returns an error. A record is given up as soon
/// as its texts have more than `record_bytes_max`. The work grows only with the request and with what `take` gets, so
/// `take` can limit it. Errors: those of `take`; malformed if the bounds of the resources are.
Status read_otlp_logs(std::string_view request, WallMillis now, size_t record_bytes_max, const TakeLogRecord& take);

}  // namespace weir::processor
