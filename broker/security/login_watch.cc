#include "broker/security/login_watch.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/diag.h"
#include "base/text/printable.h"
#include "broker/context/services.h"
#include "broker/net/peer_route.h"
#include "broker/security/auth/login_trial.h"
#include "broker/security/authenticator.h"
#include "broker/security/rights/node_authority.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {
namespace {

constexpr Duration kTrialSoon = std::chrono::seconds(5), kTrialLater = std::chrono::minutes(10);

bool realm_has_users(const Realm& realm, const auth::UserTable& users) {
  return realm.takes_tokens() || !realm.passwords.empty() || std::ranges::any_of(users, [&](const auto& user) {
           return !realm.scram || user.second.contains(*realm.scram);
         });
}

}  // namespace

LoginWatch::LoginWatch(Services& node, const ListenPlan& plan)
    : node_(node), plan_(plan), trials_(node.runtime, io::BackgroundWork::Mode::blocking) {
  for (const ListenerSpec& listener : plan.open) {
    const std::string& name = listener.name;
    const Protocol protocol = plan.protocol_of(name);
    if (protocol.sasl) sasl_listeners_.push_back(name);
    if (name != plan.peer_name && (node.controller_listeners.empty() || name != node.controller_listeners.front()))
      continue;
    if (protocol.sasl) {
      // A node that has peers does not start without credentials.
      if (auto client = auth::SaslClient::from(client_settings(node.config, plan, name)))
        own_.push_back({name, std::move(*client)});
    } else if (!protocol.tls || !server_settings(node.config, plan, name)["ssl.client.auth"].starts_with("requ")) {
      own_.push_back({name, nullptr, auth::kAnonymous});  // a certificate is neither required nor requested
    }
  }
}

void LoginWatch::tick(bool ready) {
  using service::Severity;
  for (OwnLogin& own : own_)
    if (own.sasl && node_.runtime.now() >= own.next_trial) try_own(own);
  const bool has_peers = plan_.has_peers || node_.quorum.image()->brokers.size() > 1;
  report("login_of_node_refused", has_peers ? Severity::warning : Severity::info,
         "nodes with the same settings refuse this node", own_refusals(ready));
  report("login_without_keys", Severity::warning, "nobody can log in with a token", listeners_without_keys());
  if (!ready) return;
  report("login_without_users", Severity::warning, "nobody can log in", listeners_without_users());
  report("login_grants_all", Severity::info, "every client can take all rights", openings());
  const std::string slowed = node_.authenticator ? node_.authenticator->checks().slowed_host() : "";
  report("login_guessing", Severity::info, "logins are slowed down after many failures from this address",
         slowed.empty() ? Reasons() : Reasons{slowed});
}

void LoginWatch::try_own(OwnLogin& own) {
  own.next_trial = MonoTime::max();
  Authenticator& logins = *node_.authenticator;
  try_login(own.sasl, logins.settings_of(own.listener), logins.checks(), trials_,
            [this, &own](const LoginVerdict& verdict) {
              const bool accepted = verdict.code == ErrorCode::none;
              own.principal = accepted ? "User:" + verdict.user : "";
              own.failure = verdict.code == ErrorCode::sasl_authentication_failed ? verdict.reason : "";
              // A user of the metadata may be changed at any time.
              own.next_trial = node_.runtime.now() + (accepted && !verdict.stored ? kTrialLater : kTrialSoon);
            });
}

/// This node does not know the address under which others see it, so an ACL for any address counts.
bool LoginWatch::may_act_as_node(const std::string& principal) const {
  const auto from = [&](const std::string& host) {
    return node_.authority.allows({principal, host}, auth::Operation::cluster_action, auth::ResourceType::cluster,
                                  auth::kCluster);
  };
  return from("") || std::ranges::any_of(*node_.quorum.image()->acls, [&](const auto& acl) {
           return acl.first.type == auth::ResourceType::cluster && from(acl.first.host);
         });
}

LoginWatch::Reasons LoginWatch::own_refusals(bool ready) const {
  Reasons out;
  for (const OwnLogin& own : own_) {
    if (!own.failure.empty()) {
      out.push_back(fmt::format("its {} login on the listener {} fails ({}); check that listener's sasl.jaas.config",
                                own.sasl->mechanism(), own.listener, own.failure));
    }
    // A single node never connects to a controller. ACLs are unknown until the quorum has formed.
    const bool decided = plan_.is_controller(own.listener) ? plan_.has_peers : ready;
    if (!decided || own.principal.empty() || may_act_as_node(own.principal)) continue;
    out.push_back(fmt::format("it lacks ClusterAction on the listener {}; {}", own.listener,
                              advice_for_node(own.principal, own.listener)));
  }
  return out;
}

LoginWatch::Reasons LoginWatch::listeners_without_users() const {
  Reasons out;
  for (const std::string& name : sasl_listeners_) {
    const auto usable = [this](const Realm& realm) { return realm_has_users(realm, *node_.quorum.image()->users); };
    if (plan_.is_controller(name) || std::ranges::any_of(node_.authenticator->settings_of(name).realms, usable))
      continue;
    out.push_back(
        fmt::format("the listener {} has no user for its mechanisms; run `weir user add` through another listener "
                    "(docs/operate/security.md), or give a new cluster its first user with `weir format --add-scram`",
                    name));
  }
  if (http_closed_) {
    out.emplace_back(
        "HTTP needs a login and takes none; add a listener with SASL, set weir.http.token, or ask for certificates on "
        "an https:// listener (listener.name.http.ssl.client.auth)");
  }
  return out;
}

LoginWatch::Reasons LoginWatch::listeners_without_keys() const {
  Reasons out;
  for (const std::string& name : sasl_listeners_) {
    for (const Realm& realm : node_.authenticator->settings_of(name).realms) {
      if (const std::string why = node_.authenticator->checks().why_without_keys(realm); !why.empty())
        out.push_back(fmt::format("check sasl.oauthbearer.jwks.endpoint.url of the listener {}: {}", name, why));
    }
  }
  return out;
}

LoginWatch::Reasons LoginWatch::openings() const {
  Reasons out;
  const auto everybody_may = [this](auth::Operation operation) {
    return node_.authority.allows({"User:*"}, operation, auth::ResourceType::cluster, auth::kCluster);
  };
  if (node_.authority.enforces() &&
      (everybody_may(auth::Operation::alter) || everybody_may(auth::Operation::cluster_action))) {
    out.push_back(fmt::format(
        "{} leaves the cluster, and with it weir:secrets, weir:files and weir:audit, to everybody; "
        "let the ACLs on kafka-cluster name only its administrators",
        node_.config.allow_everyone_if_no_acl_found ? "allow.everyone.if.no.acl.found" : "an ACL for User:*"));
  }
  const auto takes_unsigned = [](const Realm& realm) { return realm.takes_tokens() && realm.keys.url.empty(); };
  for (const std::string& name : sasl_listeners_) {
    if (std::ranges::any_of(node_.authenticator->settings_of(name).realms, takes_unsigned))
      out.push_back(
          fmt::format("the listener {} accepts unsigned tokens; use an issuer (docs/operate/logins.md)", name));
  }
  return out;
}

void LoginWatch::report(const char* kind, service::Severity severity, const char* headline, const Reasons& reasons) {
  auto found = std::ranges::find(findings_, std::string_view(kind), &service::Finding::kind);
  if (reasons.empty()) {
    if (found != findings_.end()) findings_.erase(found);
    return;
  }
  if (found == findings_.end())
    found = findings_.insert(found, {kind, std::to_string(node_.node_id()), "", severity, node_.runtime.wall_now()});
  const std::string detail = printable(fmt::format("{}", fmt::join(reasons, ". Also, ")));
  if (found->detail != detail) WEIR_WARN("{}: {}", headline, detail);
  found->detail = detail;
  found->severity = severity;
  found->count = std::ssize(reasons);
}

}  // namespace weir::broker
