#pragma once
#include <cstdint>
#include <string>
#include <string_view>

/// A server behind a reverse proxy. A prefix is the path under which browsers see it, such as "/tools/weir", or empty.
namespace weir::web {

/// Whether it has at most 200 bytes, in segments of letters, digits and `-._~`. That is safe in HTML, JSON and headers.
bool is_path_prefix(std::string_view path);
/// The target of a request as the routes know it. One that lacks the prefix stays as it is.
std::string without_prefix(std::string_view target, std::string_view prefix);

/// What the headers of a request say about its way here. Any program can send them, but no page of another site can.
struct Forwarding {
  /// `outside` if any of the named addresses is not loopback, so a client gains nothing by adding one.
  enum class Client : uint8_t { unnamed, loopback, outside };
  Client client = Client::unnamed;
  std::string_view host{}, prefix{};
  bool https = false;

  /// Takes each header in turn. The members refer to the values.
  void note(std::string_view name, std::string_view value);
};

/// How the page at `target` refers to the server's root. If no prefix is known, the link is relative: a proxy may have
/// stripped one.
std::string root_link(std::string_view prefix, std::string_view target);
/// The page's HTML, which names its files as "./NAME", with that link in place of the dot.
std::string page_under(std::string_view html, std::string_view root);

}  // namespace weir::web
