#pragma once
#include <optional>
#include <string>

#include "base/auth/rights.h"
#include "base/http/http_client.h"
#include "base/schema/registry_client.h"

namespace weir::config {
struct BrokerConfig;
}
namespace weir::service {
class Node;
}

namespace weir::schema {

struct OutsideRegistry {
  std::string urls;         // several with commas; each may have USER:PASSWORD@ and a path
  std::string user_info{};  // "USER:PASSWORD"
  std::string bearer_token{};
  HttpConfig http{};                                            // the CA, and a client's certificate
  std::chrono::milliseconds timeout = std::chrono::seconds(5);  // for each URL
};

/// From the settings weir.schema.registry.*; nothing if they name no URL.
std::optional<OutsideRegistry> outside_registry_of(const config::BrokerConfig& config);

/// Tries the URLs in turn, beginning with the one that responded last. Errors: invalid_argument for a bad URL.
Result<Transport> http_transport(OutsideRegistry registry);

/// For the cluster's own registry, from inside a node; it needs no HTTP listener. It may outlive the node. A
/// call takes at most 15 seconds, and ends early, with `cancelled`, if the thread's FaultScope is cancelled.
Transport node_transport(service::Node& node, auth::Rights rights);

}  // namespace weir::schema
