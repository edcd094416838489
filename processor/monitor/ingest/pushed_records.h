#pragma once
#include <string_view>

#include "base/util/types.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {

/// Reads samples in Weir's own JSON: a record, an array of records, or several in a row. A record that cannot be read
/// is refused by itself. From the first one that is not JSON on, each must be on one line. Errors: message_too_large.
Result<PushedMetrics> parse_pushed_records(std::string_view body, WallMillis now);

}  // namespace weir::processor
