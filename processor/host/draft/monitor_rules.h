#pragma once
#include <string>

#include "processor/host/draft/monitor_messages.h"

namespace weir::processor::host {

/// The rule file for the request's alerts, over the metrics of `draft` and the columns `keys`; empty if there are none.
/// A window's row is written at most `lateness_ms` after its end. Errors: an alert is no column with a threshold, or
/// can never fire.
Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft,
                                  const std::vector<std::string>& keys, int64_t lateness_ms);

/// The name of a metric or label that a table or column of this name gets.
std::string series_name(std::string name);

}  // namespace weir::processor::host
