#pragma once
#include <string>
#include <string_view>

#include "base/io/runtime.h"
#include "base/service/backend.h"
#include "base/service/routes.h"
#include "web/http/server.h"

/// How a page whose node has failed finds the other nodes.
namespace weir::web {

/// The page may load from and connect to its own node only, except for two paths. The host of those is left open,
/// because a policy is fixed when the page loads: nodes that are down then, or join later, must be within it.
inline constexpr const char* kPagePolicy =
    "default-src 'self'; connect-src 'self' http://*:*/v1/peer https://*:*/v1/peer http://*:*/readyz "
    "https://*:*/readyz; img-src 'self' data:; "
    "object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
/// The same, with those paths under the prefix, too.
std::string page_policy(std::string_view prefix);

/// `GET /v1/peer?cluster=ID`: a page of another origin may read the response, but only if it knows the cluster's id. It
/// comes from the event loop, so a node that hangs gives none. With `node=ID`, that must be this node.
service::Route peer_route(io::Runtime& loop, service::Backend& backend, std::string cluster_id, BrokerId node);

/// "http://[::1]:8080"
std::string url_of(const Endpoint& endpoint);
/// The "host:port" of a URL.
std::string authority_of(std::string_view url);
/// The parts of an advertised URL, which may be empty. The origin lacks a default port, as it does in browsers.
std::string origin_of(std::string_view url);
std::string prefix_of(std::string_view url);
/// The value of weir.http.advertised.url without a final slash; empty if it is not set. Errors: invalid_config.
Result<std::string> advertised_url(std::string_view setting, bool listens);

}  // namespace weir::web
