#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/auth/rights.h"
#include "base/io/background_work.h"
#include "base/tls/renewal.h"
#include "base/views/problems.h"
#include "broker/setup/listen_plan.h"

namespace weir::broker {

/// The node's keys and certificates: loads them, reads their files again beside the event loop, and tells the diagnosis
/// about them and about listeners without authentication. Lives on the event loop.
class ListenerSecurity {
 public:
  /// `config` and `plan` must outlive it.
  ListenerSecurity(io::Runtime& runtime, const config::BrokerConfig& config, const ListenPlan& plan)
      : runtime_(runtime), config_(config), plan_(plan), reloads_(runtime) {}

  /// Whether the listeners' keys and logins, and the credentials for peers, can be loaded. Errors: invalid_config.
  static Status check(const config::BrokerConfig& config, const ListenPlan& plan);

  const ListenPlan& plan() const { return plan_; }
  /// Loads a server's context from server_settings(), and watches it. Errors: invalid_config, naming the listener.
  Result<std::shared_ptr<tls::Context>> add(const std::string& listener);
  /// Watches the context with which this node connects to that listener of others. If it has the listener itself, it
  /// tries the two against each other, now and before each renewal. `host`: under which others reach it, or empty.
  /// Returns the context to use, which is the first one that it was given for that listener.
  std::shared_ptr<tls::Context> watch_client(const std::string& listener, std::shared_ptr<tls::Context> context,
                                             std::string host);
  /// Tells whether the user of a renewed certificate may act as a node. It must outlive this object.
  void set_authority(const auth::Authority& authority) { authority_ = &authority; }
  /// For the diagnosis: see PeerClient::failures().
  void note_peer_failures(std::vector<std::string> failures) { peer_failures_ = std::move(failures); }
  /// Logs which of the node's ports are open to everybody who reaches them. `bound` has the actual addresses.
  void note_listeners(const std::vector<ListenerSpec>& bound);

  /// Call it every second.
  void tick();
  /// Reads all files again. Errors: invalid_config if some cannot be used, so that their former contents stay in use.
  void reload(std::function<void(Status)> done);
  void add_findings(service::Findings& out) const;

 private:
  struct Watched {
    std::shared_ptr<tls::Context> context;
    std::string listener;  // in upper case
    tls::Context::Side side;
    std::string failure{};  // Says why its last reload failed.
  };
  std::vector<service::Finding> expiry_findings() const;
  std::optional<service::Finding> unfit_finding() const;
  void log_unfit();

  io::Runtime& runtime_;
  const config::BrokerConfig& config_;
  const ListenPlan& plan_;
  const auth::Authority* authority_ = nullptr;
  std::vector<Watched> watched_;
  std::vector<tls::Pairing> pairings_;  // These pair the contexts in `watched_`.
  std::string logged_unfit_;
  std::vector<std::string> peer_failures_;
  std::optional<service::Finding> exposure_;
  io::BackgroundWork reloads_;
  MonoTime next_reload_{0}, next_expiry_warning_{0};
};

}  // namespace weir::broker
