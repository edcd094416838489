#include "base/http/http_client.h"

#include <re2/re2.h>

#include "base/http/http_transfer.h"
#include "base/http/secret_parts.h"

namespace weir {

Result<HttpUrl> HttpUrl::parse(const std::string& text) {
  static const RE2 kForm(
      R"((https?)://(?:([^/?#\s]*)@)?(?:\[([0-9a-fA-F:.]+)\]|([^:/?#@\s\[\]]+))(?::([0-9]{1,5}))?([/?][^#\s]*)?)");
  HttpUrl u;
  std::string scheme, address, name;
  if (!RE2::FullMatch(text, kForm, &scheme, &u.user_info, &address, &name, &u.port, &u.target))
    return Error(ErrorCode::invalid_argument, "URL",
                 (text.find('@') == std::string::npos && url_passwords(text).empty() ? "`" + text + "`" : "the URL") +
                     " does not have the form http://HOST/… or https://…");
  u.tls = scheme == "https";
  u.host = address.empty() ? name : address;
  if (u.port.empty()) u.port = u.tls ? "443" : "80";
  if (!u.target.starts_with('/')) u.target = "/" + u.target;
  return u;
}

std::string HttpUrl::authority() const {
  const std::string name = host.find(':') == std::string::npos ? host : "[" + host + "]";
  return port == (tls ? "443" : "80") ? name : name + ":" + port;
}

HttpClient::HttpClient() = default;
HttpClient::~HttpClient() = default;

Result<HttpReply> HttpClient::send(HttpRequest request) {
  TRY_ASSIGN(const Libcurl* curl, Libcurl::get());
  if (!transfer_) transfer_ = std::make_unique<HttpTransfer>(*curl);
  TRY(transfer_->prepare(std::move(request)));
  return transfer_->outcome(transfer_->handle().perform());
}

}  // namespace weir
