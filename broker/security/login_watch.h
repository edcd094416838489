#pragma once
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "base/auth/sasl_client.h"
#include "base/io/background_work.h"
#include "base/views/problems.h"

namespace weir::broker {

struct ListenPlan;
struct Services;

/// Checks that the node's logins and rights work as its operator must expect, and tells the log and the diagnosis if
/// they do not. Lives on the event loop.
class LoginWatch {
 public:
  /// After the node's Authenticator is open. Both arguments must outlive it.
  LoginWatch(Services& node, const ListenPlan& plan);

  /// Call it every second. `ready`: the node knows the users and the ACLs.
  void tick(bool ready);
  /// HTTP needs a login, and has no way to check one.
  void note_closed_http() { http_closed_ = true; }
  const std::vector<service::Finding>& findings() const { return findings_; }

 private:
  /// How this node comes to one listener of the others.
  struct OwnLogin {
    std::string listener;
    std::shared_ptr<auth::SaslClient> sasl{};
    std::string principal{};  // empty while it is unknown
    std::string failure{};
    MonoTime next_trial{0};
  };
  using Reasons = std::vector<std::string>;

  void try_own(OwnLogin& own);
  bool may_act_as_node(const std::string& principal) const;
  Reasons own_refusals(bool ready) const;
  Reasons listeners_without_users() const;
  Reasons listeners_without_keys() const;
  Reasons openings() const;
  /// Replaces the finding of this kind, and logs it if it has changed.
  void report(const char* kind, service::Severity severity, const char* headline, const Reasons& reasons);

  Services& node_;
  const ListenPlan& plan_;
  std::vector<std::string> sasl_listeners_;
  std::list<OwnLogin> own_;
  bool http_closed_ = false;
  std::vector<service::Finding> findings_;
  io::BackgroundWork trials_;
};

}  // namespace weir::broker
