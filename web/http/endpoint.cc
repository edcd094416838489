#include "web/http/server.h"

namespace weir::web {

Result<Endpoint> parse_endpoint(std::string_view text) {
  const auto bad = [](std::string why) { return Error(ErrorCode::invalid_argument, "weir.http.listeners", why); };
  std::string_view rest = text;
  if (rest.starts_with("http://") || rest.starts_with("HTTP://")) rest.remove_prefix(7);
  if (rest.find("://") != std::string_view::npos) return bad("'" + std::string(text) + "': the scheme must be http");
  while (rest.ends_with('/')) rest.remove_suffix(1);
  auto endpoint = Endpoint::parse(rest);
  if (!endpoint) return bad(endpoint.error().detail);
  if (endpoint->host.empty()) endpoint->host = "0.0.0.0";
  return endpoint;
}

}  // namespace weir::web
