#include "web/alert_routes.h"

#include <string>

namespace weir::web {

bool is_alert_path(std::string_view path) {
  return path == "/v1/alerts" || path.starts_with("/v1/alerts/") || path == "/api/v1/rules" ||
         path == "/api/v1/alerts" || path == "/api/v2/alerts";
}

void handle_alerts(const HttpRequest& request, std::string_view path, std::string_view query, Backend& backend,
                   const AccessRules& rules, std::shared_ptr<Loop> loop, std::function<void(HttpReply)> done) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (auto why = reads ? refuse_read(request.access, rules) : refuse_write(request.access, rules); !why.empty())
    return done(error_reply(403, "permission_denied", why));
  // A form on another site can send neither of these types without a preflight request.
  const std::string& type = request.content_type;
  if (!reads && !request.body.empty() && !type.starts_with("application/json") && !type.starts_with("application/yaml"))
    return done(error_reply(415, "invalid_request", "the body must be application/json or application/yaml"));
  AlertCall call{reads ? "GET" : request.method, path_decode(path), query_value(query, "file"), request.body};
  backend.alerts(std::move(call), reply_on(std::move(loop), std::move(done)));
}

}  // namespace weir::web
