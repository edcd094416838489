#include "web/http/proxy.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "web/http/access.h"

namespace weir::web {
namespace {

constexpr size_t kPathPrefixMax = 200;

std::string_view unquoted_item(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\"")));
  return text.substr(0, text.find_last_not_of(" \t\"") + 1);
}

/// `key` is a parameter of Forwarded (RFC 7239), or the end of the name of an X-Forwarded header.
void note_forwarded(Forwarding& out, std::string_view key, std::string_view value) {
  if (key == "for") {
    if (value.starts_with("::ffff:")) value.remove_prefix(7);
    const bool local = value == "::1" || is_loopback_name(host_name(value));
    out.client = std::max(out.client, local ? Forwarding::Client::loopback : Forwarding::Client::outside);
  } else if (key == "proto") {
    out.https = out.https || equals_ignore_case(value, "https");
  } else if (key == "host" && out.host.empty()) {
    out.host = value;
  } else if (key == "prefix" && out.prefix.empty()) {
    if (value.ends_with('/')) value.remove_suffix(1);
    if (is_path_prefix(value)) out.prefix = value;
  }
}

}  // namespace

bool is_path_prefix(std::string_view path) {
  const std::string closed = ascii_lower(path) + "/";
  const auto has = [&](const char* part) { return closed.find(part) != std::string::npos; };
  return path.size() <= kPathPrefixMax && closed.starts_with('/') && !has("//") && !has("/./") && !has("/../") &&
         closed.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._~/") == std::string::npos;
}

std::string without_prefix(std::string_view target, std::string_view prefix) {
  if (prefix.empty() || !target.starts_with(prefix)) return std::string(target);
  const std::string_view rest = target.substr(prefix.size());
  if (rest.empty() || rest.starts_with('?')) return "/" + std::string(rest);
  return std::string(rest.starts_with('/') ? rest : target);
}

void Forwarding::note(std::string_view name, std::string_view value) {
  constexpr std::string_view kFamily = "x-forwarded-";
  if (equals_ignore_case(name, "x-real-ip")) name = "x-forwarded-for";
  const bool has_keys = equals_ignore_case(name, "forwarded");
  if (!has_keys && !equals_ignore_case(name.substr(0, kFamily.size()), kFamily)) return;
  while (!value.empty()) {
    const std::string_view item = value.substr(0, value.find_first_of(",;"));
    value.remove_prefix(std::min(value.size(), item.size() + 1));
    if (!has_keys) {
      note_forwarded(*this, ascii_lower(name.substr(kFamily.size())), unquoted_item(item));
    } else if (const size_t equals = item.find('='); equals != std::string_view::npos) {
      note_forwarded(*this, ascii_lower(unquoted_item(item.substr(0, equals))), unquoted_item(item.substr(equals + 1)));
    }
  }
}

std::string root_link(std::string_view prefix, std::string_view target) {
  if (!prefix.empty()) return std::string(prefix);
  std::string root = ".";
  auto depth = std::ranges::count(target.substr(0, target.find('?')), '/');
  for (; depth > 1 && root.size() < kPathPrefixMax; --depth) root += "/..";
  return root;
}

std::string page_under(std::string_view html, std::string_view root) {
  std::string out(html);
  for (size_t at = out.find("=\"./"); at != std::string::npos; at = out.find("=\"./", at + 1))
    out.replace(at + 2, 1, root);
  return out;
}

}  // namespace weir::web
