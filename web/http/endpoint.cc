#include "base/io/net.h"
#include "base/text/ascii.h"
#include "base/text/url_text.h"
#include "web/http/server.h"

namespace weir::web {

Result<Endpoint> parse_endpoint(std::string_view text) {
  const auto bad = [](std::string why) { return Error(ErrorCode::invalid_argument, "weir.http.listeners", why); };
  auto [named, rest] = split_scheme(text);
  const std::string scheme = rest == text ? "http" : ascii_lower(named);
  if (scheme != "http" && scheme != "https")
    return bad("'" + std::string(text) + "': the scheme must be http or https");
  while (rest.ends_with('/')) rest.remove_suffix(1);
  auto endpoint = io::Endpoint::parse(rest);
  if (!endpoint) return bad(endpoint.error().detail);
  return Endpoint{endpoint->host.empty() ? "0.0.0.0" : endpoint->host, endpoint->port, scheme == "https"};
}

}  // namespace weir::web
