#pragma once
#include <string>

#include "tools/admin/client/client.h"

namespace weir::client {

/// A request to a route of docs/reference/http.md that is also served over the Kafka protocol.
struct RouteCall {
  std::string method, path;
  std::string query{}, body{};
  std::string content_type = "application/json";
};

/// Sends the request to a node that knows the API, if possible the leader of `state_topic`. Returns the body of a 2xx
/// response. The request is repeated while its error may be temporary, so it must be idempotent.
/// Errors: the code and message of the node's refusal; unsupported_version if no node knows the API.
Result<std::string> call_route(Client& client, const std::string& state_topic, const RouteCall& call);

/// The error in a response whose status is not 2xx.
Error refusal_in(int status, const std::string& body);

}  // namespace weir::client
