#pragma once
#include <set>
#include <string>
#include <string_view>

#include "base/auth/rights.h"
#include "base/config/config.h"

namespace weir::broker {

/// How a node's clients and the node itself log in.
struct LoginFacts {
  bool clients_log_in = false;
  std::set<std::string> own_principals{};  // with which the node logs in to the others by SASL
};

/// Decides as Kafka's StandardAuthorizer does: a super user passes, any deny wins, then any allow, then the default. In
/// addition, the topics in which Weir keeps its own state are closed to all who may not act as a node: whoever can
/// write to them can name any owner for a job, and checkpoints hold records of other topics.
class Authorizer {
 public:
  /// Errors: invalid_config.
  static Result<Authorizer> from(const config::BrokerConfig& config, const LoginFacts& logins = {});

  bool enforces() const { return enforces_; }
  bool allows_all(const auth::Identity& who) const { return !enforces_ || is_super_user(who.principal); }
  bool is_super_user(const std::string& principal) const { return super_users_.contains(principal); }
  /// A cluster with logins and without an authorizer has one limit: only super users read SCRAM keys and the logins of
  /// mirrors. allows_all() does not override it.
  bool withholds_logins_from(const auth::Identity& who) const;
  bool withholds(const auth::Identity& who, auth::Operation operation, auth::ResourceType type,
                 std::string_view name) const;
  /// Whether that limit applies, and super.users names this node. Then no other user of SASL counts as a node.
  bool names_nodes() const { return names_nodes_; }
  /// Whether it is a super user, or this node's own user of SASL.
  bool is_privileged(const std::string& principal) const {
    return is_super_user(principal) || own_principals_.contains(principal);
  }
  /// The same, but true for everybody if the node logs in with a token and so does not know its user.
  bool may_be_privileged(const std::string& principal) const {
    return is_privileged(principal) || own_principals_.contains("User:");
  }
  bool allows(const auth::AclTable& acls, const auth::Identity& who, auth::Operation operation, auth::ResourceType type,
              std::string_view name) const;
  /// Kafka's authorizeByResourceType (KIP-679).
  bool allows_some(const auth::AclTable& acls, const auth::Identity& who, auth::Operation operation,
                   auth::ResourceType type) const;
  bool allows_prefix(const auth::AclTable& acls, const auth::Identity& who, auth::Operation operation,
                     std::string_view prefix) const;

 private:
  bool decide(const auth::AclTable& acls, const auth::Identity& who, auth::Operation operation, auth::ResourceType type,
              std::string_view name) const;

  bool enforces_ = false;
  bool allow_without_acl_ = false;  // allow.everyone.if.no.acl.found
  bool guards_logins_ = false, names_nodes_ = false;
  std::set<std::string> super_users_, own_principals_;
};

}  // namespace weir::broker
