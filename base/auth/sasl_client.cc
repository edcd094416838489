#include "base/auth/sasl_client.h"

#include <utility>

#include <fmt/format.h>

#include "base/auth/jaas.h"
#include "base/auth/scram_client.h"
#include "base/auth/scram_messages.h"
#include "base/auth/token_client.h"
#include "base/text/ascii.h"

namespace weir::auth {
namespace {

/// RFC 4616.
class PlainLogin final : public SaslClient {
 public:
  PlainLogin(const std::string& user, const std::string& password)
      : user_(user), message_('\0' + user + '\0' + password) {}
  std::string_view mechanism() const override { return "PLAIN"; }
  std::string user() const override { return user_; }
  Result<std::unique_ptr<SaslExchange>> begin() override {
    return std::unique_ptr<SaslExchange>(std::make_unique<Exchange>(message_));
  }

 private:
  struct Exchange final : SaslExchange {
    explicit Exchange(std::string message) : unsent(std::move(message)) {}
    Result<std::optional<std::string>> step(std::string_view) override { return std::exchange(unsent, std::nullopt); }
    std::optional<std::string> unsent;
  };
  const std::string user_, message_;
};

}  // namespace

Result<std::shared_ptr<SaslClient>> SaslClient::from(const config::Values& given) {
  const auto bad = [](const std::string& why) { return Error(ErrorCode::invalid_config, "config", why); };
  config::Values settings = given;
  const std::string mechanism = ascii_upper(
      settings[settings.contains("sasl.mechanism") ? "sasl.mechanism" : "sasl.mechanisms"]);
  const auto scram = scram_named(mechanism);
  if (!scram && mechanism != "PLAIN" && mechanism != "OAUTHBEARER") {
    return bad(fmt::format("sasl.mechanism: {}set it to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER",
                           mechanism == "GSSAPI" ? "Kerberos (GSSAPI) is not supported; " : ""));
  }
  for (const char* key : {"sasl.login.callback.handler.class", "sasl.client.callback.handler.class"}) {
    if (!settings[key].empty() && !settings[key].starts_with("org.apache.kafka.common.security."))
      return bad(fmt::format("{}: Weir cannot load Java classes; remove it, or name one of Kafka's own", key));
  }
  TRY_ASSIGN(config::Values options, jaas_options(settings["sasl.jaas.config"], mechanism));
  if (mechanism == "OAUTHBEARER") return token_client(std::move(settings), std::move(options));
  const bool in_jaas = options.contains("username");
  const std::string user = in_jaas ? options["username"] : settings["sasl.username"];
  const std::string password = in_jaas ? options["password"] : settings["sasl.password"];
  if (user.empty() || password.empty()) {
    return bad(fmt::format(R"(sasl.jaas.config: {} needs a user and a password: org.apache.kafka.common.security.{} )"
                           R"(required username="NAME" password="PASSWORD";)",
                           mechanism, scram ? "scram.ScramLoginModule" : "plain.PlainLoginModule"));
  }
  if (scram) return scram_client(*scram, user, password, new_nonce);
  return std::shared_ptr<SaslClient>(std::make_shared<PlainLogin>(user, password));
}

}  // namespace weir::auth
