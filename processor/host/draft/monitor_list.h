#pragma once
#include "base/service/routes.h"
#include "processor/host/job_host.h"

namespace weir::processor::host {

/// GET /v1/monitors. `loop` is the event loop.
void add_monitor_list_route(service::RouteTable& routes, io::Runtime& loop, JobHost& jobs);

}  // namespace weir::processor::host
