#pragma once
#include <string>

#include "processor/host/draft/monitor_messages.h"

namespace weir::processor::host {

/// The rule file for the request's alerts, over the columns and metrics of `draft`; empty if there are none. A window's
/// row is written at most `lateness_ms` after its end. Errors: an alert is no column with a threshold, or can never
/// fire.
Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft, int64_t lateness_ms);

}  // namespace weir::processor::host
