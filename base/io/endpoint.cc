#include <charconv>

#include "base/io/net.h"
#include "base/text/ip_address.h"

namespace weir::io {

std::string Endpoint::to_string() const {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Endpoint> Endpoint::parse(std::string_view text) {
  auto bad = [&](const char* why) {
    return Error(ErrorCode::invalid_argument, "address", "\"" + std::string(text) + "\": " + why);
  };
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad("expected HOST:PORT");
  std::string_view host = text.substr(0, colon), digits = text.substr(colon + 1);
  if (!host.empty() && host.front() == '[') {
    if (host.back() != ']') return bad("expected [IPV6]:PORT");
    host = host.substr(1, host.size() - 2);
  } else if (host.contains(':') && canonical_ip(std::string(host.substr(0, host.find('%')))).empty()) {
    return bad("an IPv6 address is written [ADDRESS]:PORT");
  }
  uint16_t port = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (digits.empty() || error != std::errc() || end != digits.data() + digits.size())
    return bad("the port is not a number from 0 to 65535");
  return Endpoint{std::string(host), port};
}

}  // namespace weir::io
