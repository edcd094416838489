#include "broker/security/rights/authorizer.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/split.h"

namespace weir::broker {
namespace {

using auth::Acl;
using auth::AclTable;
using auth::Effect;
using auth::Operation;
using auth::Pattern;
using auth::ResourceType;

constexpr const char* kEveryUser = "User:*";

bool same_resource(const Acl& a, const Acl& b) {
  return a.type == b.type && a.pattern == b.pattern && a.name == b.name;
}

bool is_for(const Acl& acl, const auth::Identity& who) {
  return (acl.principal == who.principal || acl.principal == kEveryUser) && acl.covers_host(who.host);
}

/// Allowing an operation also allows looking at what it concerns. Denying it does not deny that.
bool is_about(const Acl& acl, Operation operation) {
  if (acl.operation == Operation::all || acl.operation == operation) return true;
  if (acl.effect != Effect::allow) return false;
  if (operation == Operation::describe_configs) return acl.operation == Operation::alter_configs;
  return operation == Operation::describe && (acl.operation == Operation::read || acl.operation == Operation::write ||
                                              acl.operation == Operation::remove || acl.operation == Operation::alter);
}

/// What the ACLs of the patterns that cover one resource say about one operation.
class AclSearch {
 public:
  AclSearch(const AclTable& acls, const auth::Identity& who, Operation operation, ResourceType type)
      : acls_(acls), who_(who), operation_(operation), type_(type) {}

  void look_at(Pattern pattern, std::string_view name) {
    Acl key{.type = type_, .pattern = pattern, .name = std::string(name)};
    const auto first = acls_.lower_bound(key);
    if (first == acls_.end() || !same_resource(first->first, key)) return;
    found_ = true;
    for (const std::string_view principal : {std::string_view(who_.principal), std::string_view(kEveryUser)}) {
      key.principal = principal;
      for (auto at = acls_.lower_bound(key);
           at != acls_.end() && same_resource(at->first, key) && at->first.principal == principal; ++at) {
        const Acl& acl = at->first;
        if (is_for(acl, who_) && is_about(acl, operation_)) (acl.effect == Effect::allow ? allowed_ : denied_) = true;
      }
    }
  }

  /// A shorter prefix of `name` sorts before the pattern that precedes `name`, so it is a prefix of that one, too.
  void look_at_prefixes(std::string_view name) {
    for (;;) {
      look_at(Pattern::prefixed, name);
      auto before = acls_.lower_bound({.type = type_, .pattern = Pattern::prefixed, .name = std::string(name)});
      if (before == acls_.begin()) return;
      const Acl& acl = (--before)->first;
      if (acl.type != type_ || acl.pattern != Pattern::prefixed) return;
      name = name.substr(0, static_cast<size_t>(std::ranges::mismatch(name, acl.name).in1 - name.begin()));
    }
  }

  bool allows(bool without_acl) const { return found_ ? allowed_ && !denied_ : without_acl; }

 private:
  const AclTable& acls_;
  const auth::Identity& who_;
  const Operation operation_;
  const ResourceType type_;
  bool found_ = false, allowed_ = false, denied_ = false;
};

}  // namespace

Result<Authorizer> Authorizer::from(const config::BrokerConfig& config, const LoginFacts& logins) {
  constexpr std::string_view kStandard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  const std::string& chosen = config.authorizer_class_name;
  if (!chosen.empty() && chosen != kStandard) {
    return Error(
        ErrorCode::invalid_config, "config",
        fmt::format("authorizer.class.name: Weir cannot load {}; for Kafka's ACLs, set it to {}", chosen, kStandard));
  }
  Authorizer out;
  out.enforces_ = !chosen.empty();
  out.allow_without_acl_ = config.allow_everyone_if_no_acl_found;
  for (const std::string& principal : split_list(config.super_users, ';')) {
    if (out.enforces_ && (!principal.starts_with("User:") || principal.find(",User:") != std::string_view::npos)) {
      return Error(ErrorCode::invalid_config, "config",
                   fmt::format("super.users: '{}' is not a principal; write User:NAME, with ';' between two of them",
                               principal));
    }
    out.super_users_.emplace(principal);
  }
  out.own_principals_ = logins.own_principals;
  out.guards_logins_ = !out.enforces_ && logins.clients_log_in;
  out.names_nodes_ = out.guards_logins_ && !logins.own_principals.empty() &&
                     std::ranges::includes(out.super_users_, logins.own_principals);
  return out;
}

bool Authorizer::withholds_logins_from(const auth::Identity& who) const {
  return guards_logins_ && !is_super_user(who.principal);
}

bool Authorizer::withholds(const auth::Identity& who, Operation operation, ResourceType type,
                           std::string_view name) const {
  return operation == Operation::read && type == ResourceType::topic && name == kMirrorsTopic &&
         withholds_logins_from(who);
}

bool Authorizer::decide(const AclTable& acls, const auth::Identity& who, Operation operation, ResourceType type,
                        std::string_view name) const {
  AclSearch search(acls, who, operation, type);
  search.look_at(Pattern::literal, name);
  search.look_at(Pattern::literal, "*");
  search.look_at_prefixes(name);
  // Kafka has no such resources, so its operators close a cluster without naming them.
  constexpr std::array<std::string_view, 5> kOfAdministrators{auth::kSecrets, auth::kFiles, auth::kNetwork,
                                                              auth::kAudit, auth::kDrills};
  if (allow_without_acl_ && type == ResourceType::cluster && std::ranges::count(kOfAdministrators, name) > 0)
    return search.allows(decide(acls, who, Operation::alter, type, auth::kCluster));
  return search.allows(allow_without_acl_);
}

bool Authorizer::allows(const AclTable& acls, const auth::Identity& who, Operation operation, ResourceType type,
                        std::string_view name) const {
  if (allows_all(who)) return !withholds(who, operation, type, name);
  if (!decide(acls, who, operation, type, name)) return false;
  const bool own_state = type == ResourceType::topic && is_own_topic(name);
  if (!own_state || operation == Operation::describe || operation == Operation::describe_configs) return true;
  if (readers_of_topic(name) == OwnTopic::Readers::auditors && operation == Operation::read)
    return decide(acls, who, Operation::describe, ResourceType::cluster, auth::kAudit);
  return decide(acls, who, Operation::cluster_action, ResourceType::cluster, auth::kCluster);
}

bool Authorizer::allows_some(const AclTable& acls, const auth::Identity& who, Operation operation,
                             ResourceType type) const {
  // Kafka tries this name first, which covers the wildcard and the default.
  if (allows(acls, who, operation, type, "hardcode")) return true;
  for (auto at = acls.lower_bound({.type = type}); at != acls.end() && at->first.type == type; ++at) {
    const Acl& acl = at->first;
    if (acl.effect != Effect::allow || !is_for(acl, who) || !is_about(acl, operation)) continue;
    // No name has this character, so only prefixes and the wildcard can deny what it ends.
    const bool many = acl.pattern == Pattern::prefixed || acl.name == "*";
    if (decide(acls, who, operation, type, many ? acl.name + '\0' : acl.name)) return true;
  }
  return false;
}

bool Authorizer::allows_prefix(const AclTable& acls, const auth::Identity& who, Operation operation,
                               std::string_view prefix) const {
  constexpr ResourceType kTopic = ResourceType::topic;
  if (!decide(acls, who, operation, kTopic, std::string(prefix) + '\0')) return false;
  // The decision can differ only for names that an ACL below the prefix covers.
  for (const Pattern pattern : {Pattern::literal, Pattern::prefixed}) {
    for (auto at = acls.lower_bound({.type = kTopic, .pattern = pattern, .name = std::string(prefix)});
         at != acls.end(); ++at) {
      const Acl& acl = at->first;
      if (acl.type != kTopic || acl.pattern != pattern || !acl.name.starts_with(prefix)) break;
      if (!allow_without_acl_ && (acl.effect == Effect::allow || !is_for(acl, who))) continue;
      if (!decide(acls, who, operation, kTopic, pattern == Pattern::literal ? acl.name : acl.name + '\0')) return false;
    }
  }
  return true;
}

}  // namespace weir::broker
