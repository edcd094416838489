#pragma once
#include <string>
#include <string_view>

#include "processor/host/draft/monitor_messages.h"
#include "processor/host/draft/rule_writer.h"

namespace weir::processor::host {

/// The rule file for the request's alerts over the metrics of `draft`, and for the records that the monitor leaves out.
/// Empty if there is no rule. Errors: an alert is no column with a threshold, or can never fire.
Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft, const RuledTable& table);

/// Whether a monitor's alert on this column is also about silence, if zero meets it.
bool counts_all_records(std::string_view column);

}  // namespace weir::processor::host
