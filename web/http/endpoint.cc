#include "base/io/net.h"
#include "base/text/ascii.h"
#include "web/http/server.h"

namespace weir::web {

Result<Endpoint> parse_endpoint(std::string_view text) {
  const auto bad = [](std::string why) { return Error(ErrorCode::invalid_argument, "weir.http.listeners", why); };
  std::string_view rest = text;
  const size_t mark = rest.find("://");
  const std::string scheme = mark == std::string_view::npos ? "http" : ascii_lower(rest.substr(0, mark));
  if (scheme != "http" && scheme != "https")
    return bad("'" + std::string(text) + "': the scheme must be http or https");
  if (mark != std::string_view::npos) rest.remove_prefix(mark + 3);
  while (rest.ends_with('/')) rest.remove_suffix(1);
  auto endpoint = io::Endpoint::parse(rest);
  if (!endpoint) return bad(endpoint.error().detail);
  return Endpoint{endpoint->host.empty() ? "0.0.0.0" : endpoint->host, endpoint->port, scheme == "https"};
}

}  // namespace weir::web
