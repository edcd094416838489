#pragma once
#include <string>

#include "tools/services/console/client_work.h"

namespace weir::console {

/// Starts, stops and shows the drills of the local cluster in `dir` (weir.drills.dir), if this process is its node
/// `node`. Otherwise the routes say how to allow that.
void add_drill_routes(service::RouteTable& routes, ClientWork& work, const std::string& dir, BrokerId node);

}  // namespace weir::console
