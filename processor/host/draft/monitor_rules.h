#pragma once
#include <string>
#include <vector>

#include "base/util/version_levels.h"
#include "processor/host/draft/monitor_messages.h"

namespace weir::processor::host {

/// The windowed result of a job, as its rules see it.
struct RuledTable {
  std::string job, table;
  std::vector<std::string> keys;  // columns
  int64_t window_ms = 0;
  int64_t delay_ms = 0;              // how long after its end a window's row usually comes, at most
  WeirVersion level = kNewestLevel;  // of the cluster
};

/// The rule file for the request's alerts over the metrics of `draft`, and for the records that the monitor leaves out.
/// Empty if there is no rule. Errors: an alert is no column with a threshold, or can never fire.
Result<std::string> monitor_rules(const MonitorRequest& request, const MonitorDraft& draft, const RuledTable& table);

/// The name of a metric or label that a table or column of this name gets.
std::string series_name(std::string name);

}  // namespace weir::processor::host
