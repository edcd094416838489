#pragma once
#include "base/service/routes.h"
#include "processor/host/job_host.h"

namespace weir::processor::host {

/// POST /v1/rules/draft.
void add_chart_rule_route(service::RouteTable& routes, service::Node& node, JobHost& jobs);

}  // namespace weir::processor::host
