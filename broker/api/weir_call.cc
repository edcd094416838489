#include "broker/api/handlers.h"

namespace weir::broker {

WEIR_API(WeirCall, weir_call) {
  auto respond = [reply = std::move(reply)](const service::Reply& r) {
    reply({static_cast<int16_t>(r.status), {r.body.begin(), r.body.end()}});
  };
  if (!request.node.call_route) return respond(service::error_reply(ErrorCode::broker_not_available));
  request.node.call_route({.method = std::move(body.method),
                           .path = std::move(body.path),
                           .query = std::move(body.query),
                           .body = std::string(body.body.begin(), body.body.end()),
                           .content_type = std::move(body.content_type),
                           .principal = request.from_peer ? "another node" : "a Kafka client",
                           .address = request.connection->peer().host},
                          std::move(respond));
}

}  // namespace weir::broker
