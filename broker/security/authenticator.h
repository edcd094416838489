#pragma once
#include <memory>

#include "base/auth/logins.h"
#include "base/util/buffer.h"

namespace weir::broker {

class Connection;
class LoginChecks;
class ReplyTicket;
struct ListenPlan;
struct SaslSettings;
struct Services;

/// Carries out the logins on a node's SASL listeners, and checks those that arrive over HTTP. The mechanisms are in
/// broker/security/auth. Lives on the event loop; only the methods of auth::Logins are for any thread.
class Authenticator : public auth::Logins {
 public:
  /// Null without a SASL listener. Call it once `node.peer_listeners` is filled. Errors: invalid_config, naming the key
  /// and never a secret.
  static Result<std::unique_ptr<Authenticator>> open(Services& node, const ListenPlan& plan);

  /// The node has caught up with the metadata, so its users are known. Until then their logins wait.
  virtual void set_ready() = 0;
  /// Fetches the keys of the issuers of tokens again.
  virtual void reload_keys(std::function<void(Status)> done) = 0;
  /// For each connection of a SASL listener, before its first frame.
  virtual void on_accepted(Connection& connection) = 0;
  /// For each frame of such a connection. True if it has taken the frame and the ticket: login traffic, or anything but
  /// ApiVersions before the login or after its end.
  virtual bool intercept(Buffer& frame, ReplyTicket& ticket) = 0;
  virtual uint64_t reauthentications() const = 0;
  virtual LoginChecks& checks() = 0;
  /// Precondition: the listener has SASL.
  virtual const SaslSettings& settings_of(const std::string& listener) const = 0;
};

}  // namespace weir::broker
