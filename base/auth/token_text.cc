#include "base/auth/token_text.h"

#include <algorithm>

#include "base/text/base64.h"
#include "base/text/url_text.h"

namespace weir::auth {

std::string base64url_of(std::string_view bytes) {
  std::string out = base64_of(bytes);
  std::erase(out, '=');
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  return out;
}

std::optional<std::string> decode_base64url(std::string_view text) {
  if (std::ranges::any_of(text, [](char c) { return static_cast<uint8_t>(c) <= ' ' || c == '+' || c == '/'; }))
    return std::nullopt;
  std::string plain(text), out;
  std::ranges::replace(plain, '-', '+');
  std::ranges::replace(plain, '_', '/');
  plain.append((4 - plain.size() % 4) % 4, '=');
  return decode_base64(plain, out) ? std::optional(out) : std::nullopt;
}

std::optional<std::string> path_of_file_url(std::string_view url) {
  for (const std::string_view start : {"file://localhost/", "file:///", "file:/"})
    if (url.starts_with(start)) return path_decode(url.substr(start.size() - 1));
  return std::nullopt;
}

}  // namespace weir::auth
