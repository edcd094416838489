#pragma once
#include <string>

#include "base/util/result.h"
#include "tools/admin/client/client.h"

namespace weir::manage {

/// "NOT_ENOUGH_REPLICAS (19): phrase: detail; next step", as shown to the user.
std::string explain(const Error& error);
/// An error whose message is `text` and nothing else.
Error failed(std::string text, ErrorCode code = ErrorCode::unknown_server_error);
Error usage(std::string text);

/// Retries `attempt` (which returns a Status or Result) while the controller or the coordinator is moving, and only
/// then: in these cases the request has had no effect.
template <class F>
auto admin(client::Client& client, F attempt) -> decltype(attempt()) {
  client::Patience patience(client.options().retry_ms);
  for (;;) {
    auto result = attempt();
    if (result) return result;
    ErrorCode code = result.code();
    bool moving = code == ErrorCode::not_controller || code == ErrorCode::not_coordinator ||
                  code == ErrorCode::coordinator_load_in_progress || code == ErrorCode::coordinator_not_available;
    if (!moving || !patience.pause()) return result;
    client.forget_leaders();  // the coordinator too
  }
}

}  // namespace weir::manage
