#include "broker/net/peer_login.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config/config.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/sasl_authenticate.h"
#include "base/wire/messages/sasl_handshake.h"
#include "replication/call.h"

namespace weir::broker {

/// What the pool works on.
struct PeerLogin::Progress {
  std::unique_ptr<auth::SaslExchange> exchange;
  Result<std::optional<std::string>> next = std::optional<std::string>();
};

template <class Response, class Request>
void PeerLogin::ask(const Request& request, int16_t version, std::function<void(const Response&)> then) {
  send_(
      Request::kApiKey, version,
      [&](int32_t correlation) {
        return wire::encode_request(request, version, correlation,
                                    foreign_id_.empty() ? replication::kPeerClientId : foreign_id_);
      },
      [this, version, then = std::move(then)](Result<Buffer> body) {
        const Result<Response> response = body ? wire::decode<Response>(*body, version)
                                               : Result<Response>(body.error());
        response ? then(*response) : fail("its response to the login cannot be read");
      });
}

void PeerLogin::fail(std::string why) {
  std::exchange(done_, nullptr)(Error(ErrorCode::sasl_authentication_failed, "login", std::move(why)));
}

void PeerLogin::start() {
  progress_ = std::make_shared<Progress>();
  if (foreign_id_.empty()) return shake_hands();
  ask<wire::ApiVersionsResponse>(wire::ApiVersionsRequest(), 0, [this](const wire::ApiVersionsResponse& response) {
    for (const auto& api : response.api_keys)
      if (api.api_key == wire::SaslAuthenticateRequest::kApiKey)
        authenticate_version_ = std::clamp<int16_t>(api.max_version, 0, authenticate_version_);
    shake_hands();
  });
}

void PeerLogin::shake_hands() {
  const wire::SaslHandshakeRequest request{std::string(client_->mechanism())};
  ask<wire::SaslHandshakeResponse>(request, 1, [this](const wire::SaslHandshakeResponse& response) {
    if (response.error_code == 0) return step({});
    if (!foreign_id_.empty())
      return fail(
          fmt::format("it does not take {} there; check security.protocol and sasl.mechanism", client_->mechanism()));
    if (static_cast<ErrorCode>(response.error_code) != ErrorCode::unsupported_sasl_mechanism)
      return fail("it has no SASL there; compare listener.security.protocol.map on both nodes");
    fail(
        fmt::format("it takes {}, not {}; see sasl.enabled.mechanisms there, and sasl.mechanism.inter.broker.protocol "
                    "and sasl.mechanism.controller.protocol here",
                    fmt::join(response.mechanisms, ", "), client_->mechanism()));
  });
}

void PeerLogin::step(std::string from_server) {
  auto compute = [progress = progress_, client = client_, from_server = std::move(from_server)] {
    if (!progress->exchange) {
      auto begun = client->begin();
      if (!begun) {
        progress->next = begun.error();
        return;
      }
      progress->exchange = std::move(*begun);
    }
    progress->next = progress->exchange->step(from_server);
  };
  work_.run(std::move(compute), [this] {
    const auto& next = progress_->next;
    if (!next) return fail("the login has failed: " + next.error().detail);
    if (!*next) return std::exchange(done_, nullptr)(lifetime_);
    const wire::SaslAuthenticateRequest request{{(*next)->begin(), (*next)->end()}};
    ask<wire::SaslAuthenticateResponse>(
        request, authenticate_version_, [this](const wire::SaslAuthenticateResponse& response) {
          if (response.error_code != 0 && !foreign_id_.empty())
            return fail("it refuses the login; check the credentials, and that the user exists there");
          if (response.error_code != 0)
            return fail(
                fmt::format("it refuses the login of {} ({}); check the username and password in this listener's "
                            "sasl.jaas.config, and that the user exists there",
                            client_->user(), response.error_message.value_or("").substr(0, 300)));
          lifetime_ = std::chrono::milliseconds(
              std::clamp<int64_t>(response.session_lifetime_ms, 0, config::kLongestMs));
          step({response.auth_bytes.begin(), response.auth_bytes.end()});
        });
  });
}

}  // namespace weir::broker
