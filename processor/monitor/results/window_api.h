#pragma once
#include "base/service/routes.h"
#include "processor/host/select/select_host.h"

namespace weir::processor::monitor {

/// Adds the routes that look into a job's past: its results over any range, and the input records of one window. Both
/// read topics as a SELECT does, and share its limit. `loop` is the event loop.
void add_window_routes(service::RouteTable& routes, io::Runtime& loop, host::JobHost& jobs, host::SelectHost& selects);

}  // namespace weir::processor::monitor
