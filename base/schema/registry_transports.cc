#include "base/schema/registry_transports.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <sstream>

#include "base/http/secret_parts.h"
#include "base/io/time_slices.h"
#include "base/service/node.h"
#include "base/util/long_step.h"

namespace weir::schema {
namespace {

constexpr size_t kRegistryReplyBytesMax = 32 << 20;
constexpr size_t kRegistryErrorBytesMax = 1 << 20;
constexpr auto kOwnRegistryTimeout = 15s;
constexpr auto kOwnRegistryPoll = 50ms;

Result<RegistryReply> send_to_registry(const OutsideRegistry& registry, Url url, const RegistryRequest& request) {
  url.target.erase(url.target.find_last_not_of('/') + 1);
  url.target += request.path + (request.query.empty() ? "" : "?" + request.query);
  HttpRequest sent{.url = std::move(url),
                   .headers = {{"Accept", std::string(kRegistryContentType) + ", application/json"}},
                   .timeout = registry.timeout,
                   .reply_bytes_max = kRegistryReplyBytesMax,
                   .config = registry.http,
                   .method = request.method};
  if (!registry.bearer_token.empty()) sent.headers.emplace_back("Authorization", "Bearer " + registry.bearer_token);
  if (request.method != "GET") {
    sent.headers.emplace_back("Content-Type", kRegistryContentType);
    sent.body = request.body;
  }
  Result<HttpReply> reply = HttpClient().send(std::move(sent));
  if (!reply)
    return Error::complete(reply.code(), "schema registry",
                           "cannot reach the schema registry: " + reply.error().detail);
  if (reply->cut)
    return Error::complete(ErrorCode::limit_reached, "schema registry", "the schema registry sends more than 32 MiB");
  if (reply->status / 100 != 2) {  // some servers quote the login that they were sent
    std::vector<std::string> secrets = url_passwords(registry.urls);
    secrets.insert(secrets.end(), {registry.http.password, registry.bearer_token});
    reply->body = hide_secrets(reply->body.substr(0, kRegistryErrorBytesMax), std::move(secrets));
  }
  return RegistryReply{static_cast<int>(reply->status), std::move(reply->body)};
}

}  // namespace

std::optional<OutsideRegistry> outside_registry_of(const config::BrokerConfig& config) {
  if (config.weir_schema_registry_url.empty()) return std::nullopt;
  return OutsideRegistry{config.weir_schema_registry_url,
                         config.weir_schema_registry_basic_auth_user_info,
                         config.weir_schema_registry_bearer_auth_token,
                         {.ca_file = config.weir_schema_registry_ssl_ca_location}};
}

Result<Transport> http_transport(OutsideRegistry registry) {
  // Only a comma before a scheme separates; another may be part of a password.
  for (size_t at = 0; (at = registry.urls.find(',', at)) != std::string::npos; ++at) {
    const size_t next = registry.urls.find_first_not_of(' ', at + 1);
    if (next == std::string::npos || registry.urls.compare(next, 4, "http") == 0) registry.urls[at] = ' ';
  }
  const Error bad = Error::complete(ErrorCode::invalid_argument, "schema registry",
                                    "a schema registry's URL has the form http://HOST:PORT or https://HOST:PORT");
  std::vector<Url> urls;
  std::istringstream words(registry.urls);
  for (std::string word; words >> word;) {
    auto url = Url::parse(word);
    if (!url || url->target.find('?') != std::string::npos) return bad;
    // The start of such a password would be taken for a host and a port, which are shown.
    if (url->target.find('@') != std::string::npos)
      return Error::complete(ErrorCode::invalid_argument, "schema registry",
                             "a schema registry's URL has `@` in its path; write `/` in a password as %2F");
    urls.push_back(std::move(*url));
  }
  if (urls.empty()) return bad;
  if (const std::string& both = registry.user_info; !both.empty()) {
    registry.http.username = both.substr(0, both.find(':'));
    registry.http.password = both.substr(std::min(both.size(), registry.http.username.size() + 1));
  }
  return Transport([registry = std::move(registry), urls = std::move(urls),
                    last = std::make_shared<std::atomic<size_t>>(0)](const RegistryRequest& request) {
    io::TimeSlices::rest();
    for (size_t tried = 1, at = *last;; ++tried) {
      Result<RegistryReply> reply = send_to_registry(registry, urls[at], request);
      if ((reply && reply->status < 500) || tried == urls.size() || step_is_overdue()) return reply;
      *last = at = (at + 1) % urls.size();
    }
  });
}

Transport node_transport(service::Node& node, auth::Rights rights) {
  return [&node, loop_link = node.loop_link,
          rights = std::move(rights)](const RegistryRequest& request) -> Result<RegistryReply> {
    const service::Request sent{.method = request.method,
                                .path = request.path,
                                .query = request.query,
                                .body = request.body,
                                .content_type = kRegistryContentType,
                                .principal = rights.of_node() ? "a job" : rights.who().principal,
                                .rights = rights,
                                .charged = true};
    const auto promise = std::make_shared<std::promise<Result<service::Reply>>>();
    auto future = promise->get_future();
    const bool posted = loop_link->post([&node, sent, promise] {
      node.call(node.node_id(), sent, kOwnRegistryTimeout,
                [promise](Result<service::Reply> reply) { promise->set_value(std::move(reply)); });
    });
    io::TimeSlices::rest();
    for (auto left = kOwnRegistryTimeout / kOwnRegistryPoll; left > 0; --left) {
      if (!posted || step_is_overdue()) return ErrorCode::cancelled;
      if (future.wait_for(kOwnRegistryPoll) != std::future_status::ready) continue;
      TRY_ASSIGN(service::Reply reply, future.get());
      return RegistryReply{reply.status, std::move(reply.body)};
    }
    return Error::complete(ErrorCode::request_timed_out, "schema registry", "the schema registry does not respond");
  };
}

}  // namespace weir::schema
