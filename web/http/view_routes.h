#pragma once
#include <memory>

#include "base/service/routes.h"
#include "web/live/hub.h"

namespace weir::web {

/// The routes that show the node's views: /v1/cluster, /v1/topics, /metrics and their like. Each leaves out what its
/// caller may not see. `table` must stay where it is.
void add_view_routes(RouteTable& table, Hub& hub, Backend& backend, const std::shared_ptr<Loop>& loop);

/// For an unknown path below /v1.
Reply no_such_resource();

}  // namespace weir::web
