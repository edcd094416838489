#pragma once
#include <functional>
#include <string>

#include "broker/context/services.h"
#include "broker/local/local_node.h"
#include "web/http/server.h"

namespace weir::main {

/// Both are empty if the node has no HTTP listener.
struct WebUrls {
  std::string local;       // for this machine
  std::string advertised;  // for browsers and links
};

/// Starts the web server as the weir.http.* settings say. `own_host` names a server that listens on all addresses.
Result<WebUrls> start_web(web::WebServer& server, broker::Services& node, service::Backend& backend,
                          const service::RouteTable& routes, const std::function<std::string()>& own_host,
                          bool in_container);
/// Lets the started server and those of other brokers accept each other's sessions.
void share_sessions(web::WebServer& server, broker::LocalNode& node);

}  // namespace weir::main
