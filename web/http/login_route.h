#pragma once
#include <optional>

#include "base/service/routes.h"
#include "web/http/gate.h"

namespace weir::web {

inline constexpr const char* kLoginPath = "/v1/login";

/// GET says who the caller is and how to log in, POST logs in, DELETE logs out. `respond` is called on the web thread.
void serve_login(Gate& gate, const service::Request& request, const AccessRequest& access, bool is_required,
                 const std::optional<Caller>& caller, service::Respond respond);

/// The response to a request whose sender was not identified: 401, unless the node could not check.
service::Reply login_refusal(const Gate& gate, const Error& error, bool from_page);

}  // namespace weir::web
