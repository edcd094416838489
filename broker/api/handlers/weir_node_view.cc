#include "base/cluster/node_clock.h"
#include "broker/api/handlers.h"

namespace weir::broker {

WEIR_API(WeirNodeView, weir_node_view) {
  wire::WeirNodeViewResponse response;
  if (body.only_time) {
    response.node_id = request.node.node_id();
    response.time_ms = request.node.runtime.clock().own_ms();
    response.step_ms = request.node.runtime.clock().unfollowed_step_ms();
  } else if (request.node.node_view) {
    response = request.node.node_view(body);
  } else {
    response.error_code = wire_code(ErrorCode::broker_not_available);
  }
  reply(std::move(response));
}

}  // namespace weir::broker
