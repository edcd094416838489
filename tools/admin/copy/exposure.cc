#include "tools/admin/copy/exposure.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/auth/rights.h"

namespace weir::copy {
namespace {

using CoveringAcls = std::vector<const auth::Acl*>;

/// As a principal, it stands for a user whom no ACL names.
constexpr const char* kAnyUser = "User:*";

bool lets_in(const CoveringAcls& acls, bool by_default, const auth::Identity& who, auth::Operation operation) {
  const auto has = [&](auth::Effect effect) {
    return std::ranges::any_of(acls, [&](const auth::Acl* acl) {
      return acl->effect == effect && (acl->operation == operation || acl->operation == auth::Operation::all) &&
             (acl->principal == who.principal || acl->principal == kAnyUser) && acl->covers_host(who.host);
    });
  };
  return acls.empty() ? by_default : has(auth::Effect::allow) && !has(auth::Effect::deny);
}

/// Strangers and those whom the origin denies something, from each host for which the two sides may differ.
std::vector<auth::Identity> outsiders(const CoveringAcls& origin, const CoveringAcls& destination) {
  std::set<std::string> principals{kAnyUser, auth::kAnonymous}, hosts{"*"};
  for (const auth::Acl* acl : origin) {
    if (acl->effect != auth::Effect::deny) continue;
    principals.insert(acl->principal);
    hosts.insert(acl->host);
  }
  for (const auth::Acl* acl : destination)
    if (acl->effect == auth::Effect::allow && principals.contains(acl->principal)) hosts.insert(acl->host);
  std::vector<auth::Identity> out;
  for (const std::string& principal : principals)
    for (const std::string& host : hosts) out.push_back({principal, host});
  return out;
}

}  // namespace

TopicAcls::TopicAcls(const std::optional<std::set<auth::Acl>>& acls) {
  if (!acls) return;
  for (const auth::Acl& acl : *acls) {
    if (acl.type != auth::ResourceType::topic) continue;
    (acl.pattern == auth::Pattern::prefixed ? prefixed_ : literal_).emplace(acl.name, acl);
    if (acl.pattern == auth::Pattern::prefixed) prefix_sizes_.insert(acl.name.size());
  }
}

std::vector<const auth::Acl*> TopicAcls::covering(const std::string& topic) const {
  CoveringAcls out;
  const auto take = [&](const std::multimap<std::string, auth::Acl>& from, const std::string& name) {
    for (auto [at, end] = from.equal_range(name); at != end; ++at) out.push_back(&at->second);
  };
  take(literal_, topic);
  take(literal_, "*");
  for (const size_t size : prefix_sizes_)
    if (size <= topic.size()) take(prefixed_, topic.substr(0, size));
  return out;
}

Exposure::Side::Side(const Access& access)
    : has_authorizer(access.acls || access.acls_hidden),
      is_hidden(access.acls_hidden),
      open_by_default(access.open_by_default),
      acls(access.acls) {}

Exposure::Exposure(const Access& origin, const Access& destination) : origin_(origin), destination_(destination) {}

std::optional<std::string> Exposure::of(const std::string& topic) const {
  if (!origin_.has_authorizer) return std::nullopt;
  if (destination_.is_hidden) return "the destination's ACLs cannot be read; allow Describe on that cluster";
  const CoveringAcls before = origin_.acls.covering(topic), after = destination_.acls.covering(topic);
  const bool open_after = !destination_.has_authorizer || destination_.open_by_default.value_or(true);
  if (origin_.is_hidden) {
    if (after.empty() ? !open_after : std::ranges::count(after, auth::Effect::allow, &auth::Acl::effect) == 0)
      return std::nullopt;
    return "the source's ACLs cannot be read, so it is unknown whom they refuse; allow Describe on that cluster";
  }
  for (const auth::Identity& who : outsiders(before, after)) {
    for (const auth::Operation operation : {auth::Operation::read, auth::Operation::write}) {
      if (!lets_in(after, open_after, who, operation) ||
          lets_in(before, origin_.open_by_default.value_or(false), who, operation))
        continue;
      if (!destination_.has_authorizer)
        return "ACLs protect it, and the destination has no authorizer; set one up as in docs/operate/acls.md";
      if (after.empty())
        return "no ACL covers it at the destination, where allow.everyone.if.no.acl.found may open it to everybody; "
               "give it an ACL there";
      return fmt::format("the destination's ACLs allow {} {}, which the original refuses; narrow them, or deny it",
                         who.principal, auth::name_of(operation));
    }
  }
  return std::nullopt;
}

Note exposure_note(const std::string& topic, const std::string& cause) {
  return {Note::Level::blocks, "topic", topic,
          fmt::format("it is held back, because {}. --allow-public copies it without that protection", cause)};
}

}  // namespace weir::copy
