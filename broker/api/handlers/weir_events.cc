#include "broker/api/handlers.h"
#include "broker/context/event_service.h"

namespace weir::broker {

WEIR_API(WeirEvents, weir_events) {
  if (request.node.events) return request.node.events->handle(std::move(body), std::move(reply));
  wire::WeirEventsResponse response;
  response.error_code = static_cast<int16_t>(ErrorCode::broker_not_available);
  reply(std::move(response));
}

}  // namespace weir::broker
