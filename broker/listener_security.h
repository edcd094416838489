#pragma once
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/service/problems.h"
#include "base/tls/context.h"
#include "broker/listen_plan.h"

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
  /// Includes a context in reloads and in the warnings about expiry.
  void watch(std::shared_ptr<tls::Context> context);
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
    std::string failure{};  // of its last reload
  };
  std::vector<service::Finding> expiry_findings() const;

  io::Runtime& runtime_;
  const config::BrokerConfig& config_;
  const ListenPlan& plan_;
  std::list<Watched> watched_;
  std::optional<service::Finding> exposure_;
  io::BackgroundWork reloads_;
  MonoTime next_reload_{0}, next_expiry_warning_{0};
};

}  // namespace weir::broker
