#pragma once
#include <vector>

#include "base/service/problems.h"
#include "processor/monitor/host/alert_desk.h"

namespace weir::processor::alert {

/// For the diagnosis: the alerts that need attention, by name, and the rules and receivers that do not work.
std::vector<service::Finding> alert_findings(const AlertDesk& desk, int64_t now);

}  // namespace weir::processor::alert
