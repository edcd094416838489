#include "broker/security/listener_security.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/text/time_text.h"
#include "broker/security/auth/sasl_settings.h"
#include "broker/security/exposure.h"
#include "broker/security/peer_security.h"

namespace weir::broker {
namespace {

constexpr Duration kReloadEvery = std::chrono::seconds(2), kExpiryLineEvery = std::chrono::hours(6);
constexpr WallMillis kExpiryWarningMs = WallMillis{14} * 24 * 3600 * 1000;

Result<std::shared_ptr<tls::Context>> load_server_context(const config::BrokerConfig& config, const ListenPlan& plan,
                                                          const std::string& listener) {
  auto context = tls::Context::load(server_settings(config, plan, listener), tls::Context::Side::server);
  if (context) return context;
  const bool is_http = !plan.protocol_of(listener).tls;
  return Error(ErrorCode::invalid_config, "config",
               is_http ? "weir.http.listeners has https: " + context.error().detail
                       : fmt::format("listeners: {} uses {}: {}", listener, plan.protocol_of(listener).name(),
                                     context.error().detail));
}

}  // namespace

Status ListenerSecurity::check(const config::BrokerConfig& config, const ListenPlan& plan) {
  config::Warnings logged_later;
  for (const ListenerSpec& listener : plan.open) {
    const Protocol protocol = plan.protocol_of(listener.name);
    if (protocol.tls) TRY(load_server_context(config, plan, listener.name));
    if (protocol.sasl) TRY(sasl_settings(config, {listener.name, !plan.is_controller(listener.name)}, logged_later));
  }
  std::vector<replication::Voter> voters;
  for (const std::string& text : config.controller_quorum_voters)
    if (const auto voter = parse_voter(text)) voters.push_back(*voter);
  TRY(PeerSecurity(config, plan, voters, false).load(nullptr));
  if (std::ranges::any_of(config.weir_http_listeners,
                          [](const auto& at) { return ascii_lower(at).starts_with("https://"); }))
    TRY(load_server_context(config, plan, kHttpListener));
  return {};
}

Result<std::shared_ptr<tls::Context>> ListenerSecurity::add(const std::string& listener) {
  TRY_ASSIGN(auto context, load_server_context(config_, plan_, listener));
  watched_.push_back({context, ascii_upper(listener), tls::Context::Side::server});
  log_unfit();
  return context;
}

std::shared_ptr<tls::Context> ListenerSecurity::watch_client(const std::string& listener,
                                                             std::shared_ptr<tls::Context> context, std::string host) {
  const auto find = [this, name = ascii_upper(listener)](tls::Context::Side side) {
    return std::ranges::find_if(watched_, [&](const Watched& w) { return w.listener == name && w.side == side; });
  };
  if (const auto known = find(tls::Context::Side::client); known != watched_.end()) return known->context;
  watched_.push_back({std::move(context), ascii_upper(listener), tls::Context::Side::client});
  if (const auto server = find(tls::Context::Side::server); server != watched_.end()) {
    tls::Pairing pairing{watched_.size() - 1, static_cast<size_t>(server - watched_.begin()), listener, std::move(host),
                         !plan_.protocol_of(listener).sasl};
    if (const auto met = pairing.meet(*watched_.back().context, *server->context); !met)
      pairing.failure = met.error().detail;
    pairings_.push_back(std::move(pairing));
  }
  log_unfit();
  return watched_.back().context;
}

std::optional<service::Finding> ListenerSecurity::unfit_finding() const {
  const auto found = [&](const std::string& why, bool matters) {
    return service::Finding{"certificate_unfit", std::to_string(config_.node_id), why,
                            matters ? service::Severity::warning : service::Severity::info};
  };
  for (const Watched& watched : watched_)
    if (const std::string why = watched.context->flaw(); !why.empty()) return found(why, true);
  for (const tls::Pairing& pairing : pairings_)
    if (!pairing.failure.empty()) return found(pairing.failure, plan_.has_peers);
  return std::nullopt;
}

void ListenerSecurity::log_unfit() {
  const std::string why = unfit_finding().value_or(service::Finding()).detail;
  if (std::exchange(logged_unfit_, why) != why && !why.empty())
    WEIR_WARN("this node's certificate fails its own test: {}", why);
}

void ListenerSecurity::note_listeners(const std::vector<ListenerSpec>& bound) {
  exposure_ = find_exposure(config_, plan_, bound);
  if (!exposure_) return;
  exposure_->since_ms = runtime_.wall_now();
  WEIR_WARN(
      "this node listens beyond loopback without authentication: {}. Everybody who reaches these ports may use "
      "them; bind them to 127.0.0.1, or see docs/operate/security.md",
      exposure_->detail);
}

void ListenerSecurity::tick() {
  if (watched_.empty()) return;
  if (runtime_.now() >= next_expiry_warning_) {
    next_expiry_warning_ = runtime_.now() + kExpiryLineEvery;
    for (const service::Finding& found : expiry_findings()) {
      if (found.severity == service::Severity::critical)
        WEIR_ERROR("a certificate has expired, so TLS connections fail: {}. Replace it", found.detail);
      else
        WEIR_WARN("a certificate expires soon: {}. Replace it", found.detail);
    }
  }
  if (runtime_.now() >= next_reload_ && reloads_.pending() == 0) reload([](const Status&) {});
}

void ListenerSecurity::reload(std::function<void(Status)> done) {
  next_reload_ = runtime_.now() + kReloadEvery;
  std::vector<std::shared_ptr<tls::Context>> contexts;
  contexts.reserve(watched_.size());
  for (const Watched& watched : watched_) contexts.push_back(watched.context);
  const auto renewal = std::make_shared<tls::Renewal>(std::move(contexts), pairings_);
  auto prepare = [renewal] { renewal->prepare(); };
  reloads_.run(std::move(prepare), [this, renewal, done = std::move(done)] {
    const std::vector<Result<bool>> results = renewal->apply([this](const std::string& principal) {
      return authority_ == nullptr || authority_->allows({principal, ""}, auth::Operation::cluster_action,
                                                         auth::ResourceType::cluster, auth::kCluster);
    });
    std::ranges::copy(renewal->pairings(), pairings_.begin());
    log_unfit();
    Status outcome;
    bool changed = false;
    std::set<std::string> news;  // several contexts have the same files
    auto watched = watched_.begin();
    for (const Result<bool>& result : results) {
      const std::string failure = result ? "" : result.error().detail;
      if (std::exchange(watched++->failure, failure) != failure && !result) news.insert(failure);
      changed |= result && *result;
      if (!result) outcome = result.error();
    }
    for (const std::string& failure : news) WEIR_WARN("the former certificates stay in use: {}", failure);
    if (changed) {
      WEIR_INFO("certificates have been reloaded; new connections use them");
      next_expiry_warning_ = {};
    }
    done(outcome);
  });
}

std::vector<service::Finding> ListenerSecurity::expiry_findings() const {
  const WallMillis now = runtime_.wall_now();
  std::set<std::string> expired, expiring;
  for (const Watched& watched : watched_) {
    for (const tls::Certificate& c : watched.context->certificates()) {
      if (c.expires_ms - now > kExpiryWarningMs || (c.expires_ms < now && !c.vital)) continue;
      (c.expires_ms < now ? expired : expiring)
          .insert(printable(fmt::format("{} in {} ({})", c.subject, c.source, rfc3339(c.expires_ms))));
    }
  }
  std::vector<service::Finding> out;
  const auto add_all = [&](const char* kind, const std::set<std::string>& which, service::Severity severity) {
    if (!which.empty())
      out.push_back({kind, std::to_string(config_.node_id), fmt::format("{}", fmt::join(which, "; ")), severity, 0,
                     std::ssize(which)});
  };
  add_all("certificate_expired", expired, service::Severity::critical);
  add_all("certificate_expiring", expiring, service::Severity::warning);
  return out;
}

void ListenerSecurity::add_findings(service::Findings& out) const {
  if (exposure_) out.found.push_back(*exposure_);
  if (const auto unfit = unfit_finding()) out.found.push_back(*unfit);
  if (!peer_failures_.empty())
    out.found.push_back({"peer_unreachable", std::to_string(config_.node_id),
                         fmt::format("{}", fmt::join(peer_failures_, "; nor to ")), service::Severity::warning, 0,
                         std::ssize(peer_failures_)});
  std::ranges::move(expiry_findings(), std::back_inserter(out.found));
  const auto failed = std::ranges::find_if(watched_, [](const Watched& w) { return !w.failure.empty(); });
  if (failed != watched_.end())
    out.found.push_back({"certificate_reload_failed", std::to_string(config_.node_id), failed->failure});
}

}  // namespace weir::broker
