#pragma once
#include <string>

#include "processor/monitor/host/alert_desk.h"

/// Rules and their alerts in the form of Prometheus' API.
namespace weir::processor::alert {

/// GET /api/v1/rules
std::string prometheus_rules(const AlertDesk& desk);
/// GET /api/v1/alerts
std::string prometheus_alerts(const AlertDesk& desk);

}  // namespace weir::processor::alert
