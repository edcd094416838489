#include "base/http/url.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "base/http/libcurl.h"
#include "base/http/secret_parts.h"
#include "base/text/ascii.h"
#include "base/text/url_text.h"

namespace weir {
namespace {

std::string usual_port(std::string_view scheme) { return scheme == "https" ? "443" : scheme == "http" ? "80" : ""; }

Error bad_url(std::string_view text, const char* why = "does not have the form http://HOST/… or https://…") {
  const bool is_harmless = !text.contains('@') && url_passwords(std::string(text)).empty();
  return {ErrorCode::invalid_argument, "URL", (is_harmless ? "`" + std::string(text) + "`" : "the URL") + " " + why};
}

}  // namespace

Result<Url> Url::parse(std::string_view text, std::initializer_list<std::string_view> schemes) {
  TRY_ASSIGN(const Libcurl* const curl, Libcurl::get());
  auto [scheme, rest] = split_scheme(text);
  Url out{ascii_lower(scheme)};
  // People leave the `@` in a password as it is, which libcurl would refuse.
  if (const size_t at = rest.substr(0, rest.find_first_of("/?")).rfind('@'); at != std::string_view::npos) {
    out.user_info = rest.substr(0, at);
    rest.remove_prefix(at + 1);
  }
  using namespace std::string_view_literals;
  if (!std::ranges::contains(schemes, out.scheme) || rest.starts_with('/') ||
      text.find_first_of("# \t\r\n\0"sv) != std::string_view::npos)
    return bad_url(text);
  const std::unique_ptr<CURLU, decltype(curl->url_cleanup)> handle(curl->url(), curl->url_cleanup);
  const std::string whole = out.scheme + "://" + std::string(rest);
  const CURLUcode read = curl->url_set(handle.get(), CURLUPART_URL, whole.c_str(),
                                       CURLU_NON_SUPPORT_SCHEME | CURLU_PATH_AS_IS);
  if (read == CURLUE_BAD_PORT_NUMBER) return bad_url(text, "has a port that is not from 1 to 65535");
  if (read != CURLUE_OK) return bad_url(text);
  const auto part = [&](CURLUPart which) -> std::optional<std::string> {
    char* found = nullptr;
    if (curl->url_get(handle.get(), which, &found, 0) != CURLUE_OK) return std::nullopt;
    return std::unique_ptr<char, decltype(curl->free)>(found, curl->free).get();
  };
  out.host = part(CURLUPART_HOST).value_or("");
  if (out.host.starts_with('[')) out.host = out.host.substr(1, out.host.size() - 2);
  if (out.host.empty()) return bad_url(text);
  out.port = part(CURLUPART_PORT).value_or(usual_port(out.scheme));
  out.target = part(CURLUPART_PATH).value_or("/");
  if (const auto query = part(CURLUPART_QUERY)) out.target += "?" + *query;
  return out;
}

std::string Url::authority() const {
  const std::string name = host.contains(':') ? "[" + host + "]" : host;
  return port == usual_port(scheme) ? name : name + ":" + port;
}

}  // namespace weir
