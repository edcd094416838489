#include "broker/security/auth/login_trial.h"

#include <algorithm>
#include <utility>

#include "broker/security/auth/sasl_server.h"

namespace weir::broker {
namespace {

/// The client's side. It runs beside the event loop, because getting a token blocks.
struct TrialClient {
  std::shared_ptr<auth::SaslClient> credentials;
  std::unique_ptr<auth::SaslExchange> exchange{};
  Result<std::optional<std::string>> next = std::optional<std::string>();

  Result<std::optional<std::string>> respond(const std::string& challenge) {
    if (!exchange) {
      TRY_ASSIGN(exchange, credentials->begin());
    }
    return exchange->step(challenge);
  }
};

void continue_trial(const std::shared_ptr<TrialClient>& client, const std::shared_ptr<SaslServer>& server,
                    const std::string& challenge, io::BackgroundWork& work, const LoginChecks::Done& done) {
  const auto on_step = [=, &work](const SaslServer::Step& step) {
    if (step.kind != SaslServer::Step::Kind::challenge || step.verdict.code != ErrorCode::none)
      return done(step.verdict);
    continue_trial(client, server, step.message, work, done);
  };
  const auto send = [=] {
    if (!client->next) return done({ErrorCode::sasl_authentication_failed, "", client->next.error().detail});
    server->step(client->next->value_or(""), on_step);
  };
  work.run([client, challenge] { client->next = client->respond(challenge); }, send);
}

}  // namespace

void try_login(const std::shared_ptr<auth::SaslClient>& client, const SaslSettings& listener, LoginChecks& checks,
               io::BackgroundWork& work, const LoginChecks::Done& done) {
  const std::string mechanism(client->mechanism());
  const auto realm = std::ranges::find(listener.realms, mechanism, &Realm::mechanism);
  if (realm == listener.realms.end())
    return done({ErrorCode::sasl_authentication_failed, "", mechanism + " is not in sasl.enabled.mechanisms"});
  continue_trial(std::make_shared<TrialClient>(TrialClient{client}),
                 std::make_shared<SaslServer>(checks, *realm, "this node", false), "", work, done);
}

}  // namespace weir::broker
