#pragma once
#include <string>

#include "processor/monitor/alerting/desk/alert_desk.h"
#include "processor/monitor/alerting/routes/alert_rights.h"

/// Rules and their alerts in the form of Prometheus' API.
namespace weir::processor::alert {

/// GET /api/v1/rules, with the parameters in `query`. Errors: invalid_argument.
Result<std::string> prometheus_rules(const AlertDesk& desk, const AlertViewer& viewer, std::string_view query);
/// GET /api/v1/alerts
std::string prometheus_alerts(const AlertDesk& desk, const AlertViewer& viewer);

}  // namespace weir::processor::alert
