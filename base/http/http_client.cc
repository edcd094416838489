#include "base/http/http_client.h"

#include <re2/re2.h>

#include "base/http/http_post.h"

namespace weir {

Result<HttpUrl> HttpUrl::parse(const std::string& text) {
  static const RE2 kForm(R"((https?)://(?:\[([0-9a-fA-F:.]+)\]|([^:/?#@\s\[\]]+))(?::([0-9]{1,5}))?([/?][^#\s]*)?)");
  HttpUrl u;
  std::string scheme, address, name;
  if (!RE2::FullMatch(text, kForm, &scheme, &address, &name, &u.port, &u.target))
    return Error(ErrorCode::invalid_argument, "URL",
                 "`" + text + "` does not have the form http://HOST/… or https://…");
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

HttpClient::HttpClient(HttpUrl server) : server_(std::move(server)) {}
HttpClient::~HttpClient() = default;

Result<HttpReply> HttpClient::post(const std::string& target, const Headers& headers, std::string body) {
  TRY_ASSIGN(const Libcurl* curl, Libcurl::get());
  if (!post_) post_ = std::make_unique<HttpPost>(*curl);
  HttpUrl url = server_;
  url.target = target;
  TRY(post_->prepare(url, headers, std::move(body), std::chrono::seconds(15)));
  Result<HttpReply> reply = post_->outcome(post_->handle().perform());
  if (!reply) return Error(reply.code(), "HTTP", server_.authority() + ": " + reply.error().detail);
  return reply;
}

}  // namespace weir
