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

/// Gets a log record as a JSON object, or else the limit that the record exceeds.
using TakeLogRecord = std::function<Status(const Result<std::string>&)>;

/// Calls `take` for each log record of a request in protobuf, until it returns an error. The work grows only with the
/// request and with what `take` gets, so `take` can limit it. Errors: those of `take`, malformed.
Status read_otlp_logs(std::string_view request, WallMillis now, const TakeLogRecord& take);

/// Translates a request in JSON to protobuf. Errors: malformed.
Result<std::string> otlp_logs_from_json(std::string_view request);

}  // namespace weir::processor
