#pragma once
#include <vector>

#include "base/views/problems.h"
#include "processor/monitor/alerting/desk/alert_desk.h"

namespace weir::processor::alert {

/// For the diagnosis: the alerts that need attention, by name, and the rules and receivers that do not work.
/// The diagnosis is not reduced by sources, so `with_texts` has to be false if some users may not see all alerts.
std::vector<service::Finding> alert_findings(const AlertDesk& desk, int64_t now, bool with_texts);

}  // namespace weir::processor::alert
