#include "base/auth/token_client.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <future>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "base/auth/token_text.h"
#include "base/http/http_client.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/secret_file.h"
#include "base/text/split.h"
#include "base/text/url_text.h"

namespace weir::auth {
namespace {

constexpr const char* kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";

struct IssuedToken {
  std::string text;
  double lifetime_seconds = 0;  // 0: get it again for each login
};
using TokenSource = std::function<Result<IssuedToken>()>;

Error no_token(std::string_view why, ErrorCode code = ErrorCode::sasl_authentication_failed) {
  return {code, "OAUTHBEARER", fmt::format("{}: {}", kTokenUrlKey, why)};
}

class TokenExchange final : public SaslExchange {
 public:
  TokenExchange(std::string first, std::function<void()> refused)
      : first_(std::move(first)), refused_(std::move(refused)) {}

  Result<std::optional<std::string>> step(std::string_view from_server) override {
    if (++steps_ == 1) return std::optional(first_);
    if (steps_ > 2) return Error(ErrorCode::sasl_authentication_failed, "OAUTHBEARER", "the server refused the token");
    if (from_server.empty()) return std::optional<std::string>();
    refused_();
    return std::optional<std::string>("\x01");  // RFC 7628 §3.2.3: the server then ends the login with its error
  }

 private:
  const std::string first_;
  const std::function<void()> refused_;
  int steps_ = 0;
};

class TokenLogin final : public SaslClient, public std::enable_shared_from_this<TokenLogin> {
 public:
  TokenLogin(TokenSource source, std::string extensions)
      : source_(std::move(source)), extensions_(std::move(extensions)) {}

  std::string_view mechanism() const override { return "OAUTHBEARER"; }
  std::string user() const override { return {}; }

  Result<std::unique_ptr<SaslExchange>> begin() override {
    TRY_ASSIGN(const std::string text, token());
    return std::unique_ptr<SaslExchange>(
        std::make_unique<TokenExchange>(fmt::format("n,,\1auth=Bearer {}\1{}\1", text, extensions_),
                                        [login = shared_from_this()] { login->keep({}); }));
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr double kRenewedAt = 0.8;  // A token is renewed after this share of its lifetime.

  /// While the last token is valid, no login waits for the issuer: a node's requests would wait with it.
  Result<std::string> token() {
    if (auto fresh = kept(kRenewedAt)) return std::move(*fresh);
    auto valid = kept(1);
    if (!valid) return ask();
    const std::lock_guard lock(mutex_);
    if (!renewal_.valid() || renewal_.wait_for(Clock::duration::zero()) == std::future_status::ready)
      renewal_ = std::async(std::launch::async, [this] { return ask(); });
    return std::move(*valid);
  }

  Result<std::string> ask() {
    const std::lock_guard asking(asking_);
    if (auto fresh = kept(kRenewedAt)) return std::move(*fresh);
    if (Clock::now() >= next_try_) {
      Result<IssuedToken> issued = source_();
      if (issued) {
        keep(*issued);
        return std::move(issued->text);
      }
      failure_ = issued.error();
      if (failure_.code == ErrorCode::connection_failed) next_try_ = Clock::now() + std::chrono::seconds(2);
    }
    if (auto valid = kept(1)) return std::move(*valid);
    return failure_;
  }

  /// The last token, unless that share of its lifetime has passed.
  std::optional<std::string> kept(double share) {
    const std::lock_guard lock(mutex_);
    const bool young = std::chrono::duration<double>(Clock::now() - issued_).count() < share * token_.lifetime_seconds;
    return young ? std::optional(token_.text) : std::nullopt;
  }

  void keep(IssuedToken token) {
    const std::lock_guard lock(mutex_);
    token_ = std::move(token);
    issued_ = Clock::now();
  }

  const TokenSource source_;
  const std::string extensions_;
  std::mutex asking_;  // for the source, and for the next two
  Error failure_ = ErrorCode::none;
  Clock::time_point next_try_;
  std::mutex mutex_;
  IssuedToken token_;
  Clock::time_point issued_;
  std::future<Result<std::string>> renewal_;  // last, because its destructor waits for ask()
};

Result<IssuedToken> request_token(const HttpRequest& request) {
  const auto reply = HttpClient().send(request);
  if (!reply) return no_token(reply.error().detail, ErrorCode::connection_failed);
  IssuedToken token;
  std::string error;
  const Status parsed = JsonFields::parse(reply->body, JsonFields::Check::none, [&](JsonFields& fields) {
    fields.field("access_token", token.text).field("expires_in", token.lifetime_seconds).field("error", error);
  });
  if (reply->status >= 500 || reply->status == 429)
    return no_token(fmt::format("the issuer responded with status {}", reply->status), ErrorCode::connection_failed);
  if (reply->status != 200) {
    return no_token(fmt::format("the issuer responded with status {}{}{}; check the client's id, secret and scope",
                                reply->status, error.empty() ? "" : ", ", printable(error.substr(0, 40))));
  }
  if (!parsed || token.text.empty()) return no_token("the issuer's response has no access_token");
  return token;
}

/// Like Kafka's OAuthBearerUnsecuredLoginCallbackHandler.
Result<IssuedToken> unsigned_token(const config::Values& options) {
  constexpr std::string_view kText = "unsecuredLoginStringClaim_", kList = "unsecuredLoginListClaim_";
  const auto given = options.find("unsecuredLoginLifetimeSeconds");
  const int64_t lifetime = given == options.end() ? 3600 : std::strtoll(given->second.c_str(), nullptr, 10);
  const int64_t now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  JsonWriter claims;
  claims.begin_object().field("iat", now).field("exp", now + std::clamp<int64_t>(lifetime, INT32_MIN, INT32_MAX));
  for (const auto& [key, value] : options) {
    if (key.starts_with(kText)) claims.field(key.substr(kText.size()), value);
    if (!key.starts_with(kList) || value.empty()) continue;
    std::string items = value.substr(1);  // the first character is the separator
    std::ranges::replace(items, value[0], ',');
    claims.field(key.substr(kList.size()), split_list(items));
  }
  return IssuedToken{base64url_of(R"({"alg":"none"})") + '.' + base64url_of(claims.end_object().text()) + '.'};
}

Result<TokenSource> token_source(config::Values& settings, config::Values& options) {
  const std::string url = settings[kTokenUrlKey];
  if (url.empty()) {
    if (std::ranges::none_of(options, [](const auto& option) { return option.first.starts_with("unsecuredLogin"); }))
      return no_token("OAUTHBEARER needs the issuer's URL, or file:/PATH of a token", ErrorCode::invalid_config);
    return TokenSource([options] { return unsigned_token(options); });
  }
  if (const auto path = path_of_file_url(url)) {
    return TokenSource([path = *path]() -> Result<IssuedToken> {
      const auto text = read_secret_file(path);
      if (!text) return no_token(path + " " + text.error().detail);
      return IssuedToken{std::string(trim_blanks(*text))};
    });
  }
  const auto parsed = Url::parse(url);
  if (!parsed) return no_token("the URL must begin with https://, http:// or file:/", ErrorCode::invalid_config);
  const auto first_of = [](std::initializer_list<std::string> values) {
    const auto* found = std::ranges::find_if_not(values, &std::string::empty);
    return found == values.end() ? std::string() : *found;
  };
  const auto credential = [&](const std::string& name, const char* option) {  // Kafka's key, librdkafka's, and JAAS
    return first_of({settings["sasl.oauthbearer.client.credentials.client." + name],
                     settings["sasl.oauthbearer.client." + name], options[option]});
  };
  const std::string scope = first_of({settings["sasl.oauthbearer.scope"], options["scope"]});
  HttpRequest request{
      .url = *parsed,
      .headers = {{"Accept", "application/json"}, {"Content-Type", "application/x-www-form-urlencoded"}},
      .body = "grant_type=client_credentials" + (scope.empty() ? "" : "&scope=" + url_encoded(scope)),
      .timeout = std::chrono::seconds(5),
      .reply_bytes_max = 4 * kTokenBytesMax,
      .config = {.follow_redirects = false,
                 .username = credential("id", "clientId"),
                 .password = credential("secret", "clientSecret"),
                 .ca_file = first_of({options["ssl.truststore.location"], settings["https.ca.location"]}),
                 .ca_pem = settings["https.ca.pem"]}};
  if (request.config.username.empty() || request.config.password.empty())
    return no_token("it needs clientId and clientSecret in sasl.jaas.config", ErrorCode::invalid_config);
  return TokenSource([request = std::move(request)] { return request_token(request); });
}

}  // namespace

Result<std::shared_ptr<SaslClient>> token_client(config::Values settings, config::Values options) {
  std::string extensions;  // KIP-342
  for (const auto& [key, value] : options)
    for (const std::string_view prefix : {"extension_", "unsecuredLoginExtension_"})
      if (key.starts_with(prefix)) extensions += fmt::format("{}={}\1", key.substr(prefix.size()), value);
  TRY_ASSIGN(TokenSource source, token_source(settings, options));
  return std::shared_ptr<SaslClient>(std::make_shared<TokenLogin>(std::move(source), std::move(extensions)));
}

}  // namespace weir::auth
