#pragma once
#include "base/schema/registry_transports.h"
#include "tools/services/console/client_work.h"

/// The routes that do what commands do, with the same code (tools/admin/manage). Each function has a file of its own.
namespace weir::console {

void add_topic_routes(service::RouteTable& routes, ClientWork& work);
void add_group_routes(service::RouteTable& routes, ClientWork& work);
void add_cluster_routes(service::RouteTable& routes, ClientWork& work);
void add_move_routes(service::RouteTable& routes, ClientWork& work);

/// Nothing: the cluster's own.
using RegistryChoice = std::optional<schema::OutsideRegistry>;
/// Also adds the route of a topic's schemas.
void add_record_routes(service::RouteTable& routes, ClientWork& work, const RegistryChoice& outside);

}  // namespace weir::console
