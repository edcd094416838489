#pragma once
#include <string>

#include "base/config/config.h"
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
/// Starts, stops and shows the drills of the local cluster in `dir` (weir.drills.dir), if this process is its node
/// `node`. Otherwise the routes say how to allow that.
void add_drill_routes(service::RouteTable& routes, ClientWork& work, const std::string& dir, BrokerId node);

inline void add_action_routes(service::RouteTable& routes, ClientWork& work, const config::BrokerConfig& config) {
  add_cluster_routes(routes, work);
  add_topic_routes(routes, work);
  add_group_routes(routes, work);
  add_record_routes(routes, work, schema::outside_registry_of(config));
  add_move_routes(routes, work);
  add_drill_routes(routes, work, config.weir_drills_dir, config.node_id);
}

}  // namespace weir::console
