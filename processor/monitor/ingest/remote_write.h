#pragma once
#include <string_view>

#include "base/util/result.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {

/// The points of a decompressed Prometheus remote-write request, version 1.0 (prometheus.WriteRequest) or 2.0
/// (io.prometheus.write.v2.Request). Native histograms become classic ones. Exemplars are refused in 2.0, and skipped
/// in 1.0, whose specification has none. Errors: malformed; message_too_large beyond PushedMetrics::kBytesMax.
Result<PushedMetrics> parse_remote_write(std::string_view request);
Result<PushedMetrics> parse_remote_write_2(std::string_view request);

}  // namespace weir::processor
