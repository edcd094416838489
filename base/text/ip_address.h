#pragma once
#include <arpa/inet.h>

#include <array>
#include <string>

namespace weir {

/// An IPv4 or IPv6 address in the spelling of inet_ntop(); empty if `text` is not an address.
inline std::string canonical_ip(const std::string& text) {
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> out{};
  for (const int family : {AF_INET, AF_INET6})
    if (::inet_pton(family, text.c_str(), &bytes) == 1) return ::inet_ntop(family, &bytes, out.data(), out.size());
  return {};
}

}  // namespace weir
