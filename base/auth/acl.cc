#include "base/auth/acl.h"

#include <fmt/format.h>

namespace weir::auth {
namespace {

template <class Enum, size_t N>
std::string_view enum_name(const std::array<std::string_view, N>& names, Enum value) {
  const auto index = static_cast<uint8_t>(value);
  return names[index < N ? index : 0];
}

}  // namespace

std::string_view name_of(ResourceType type) {
  static constexpr std::array<std::string_view, 8> kNames{
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  return enum_name(kNames, type);
}

std::string_view name_of(Operation operation) {
  static constexpr std::array<std::string_view, 16> kNames{"Unknown",
                                                           "Any",
                                                           "All",
                                                           "Read",
                                                           "Write",
                                                           "Create",
                                                           "Delete",
                                                           "Alter",
                                                           "Describe",
                                                           "ClusterAction",
                                                           "DescribeConfigs",
                                                           "AlterConfigs",
                                                           "IdempotentWrite",
                                                           "CreateTokens",
                                                           "DescribeTokens",
                                                           "TwoPhaseCommit"};
  return enum_name(kNames, operation);
}

bool Acl::covers(std::string_view resource) const {
  return pattern == Pattern::prefixed ? resource.starts_with(name) : name == resource || name == "*";
}

std::string Acl::text() const {
  return fmt::format("{} {} {} on {} {}{}{}", effect == Effect::allow ? "allow" : "deny", principal, name_of(operation),
                     name_of(type), name, pattern == Pattern::prefixed ? "*" : "", host == "*" ? "" : " from " + host);
}

bool AclFilter::matches(const Acl& acl) const {
  const bool by_name = !name || (pattern == Pattern::match ? acl.covers(*name) : acl.name == *name);
  return by_name && (type == ResourceType::any || type == acl.type) &&
         (pattern == Pattern::any || pattern == Pattern::match || pattern == acl.pattern) &&
         (!principal || *principal == acl.principal) && (!host || *host == acl.host) &&
         (operation == Operation::any || operation == acl.operation) && (effect == Effect::any || effect == acl.effect);
}

}  // namespace weir::auth
