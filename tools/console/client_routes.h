#pragma once
#include "tools/console/client_work.h"

/// The routes that do what commands do, with the same code (tools/manage). Each function has a file of its own.
namespace weir::console {

void add_topic_routes(service::RouteTable& routes, ClientWork& work);
void add_group_routes(service::RouteTable& routes, ClientWork& work);
void add_record_routes(service::RouteTable& routes, ClientWork& work);
void add_cluster_routes(service::RouteTable& routes, ClientWork& work);
void add_move_routes(service::RouteTable& routes, ClientWork& work);

}  // namespace weir::console
