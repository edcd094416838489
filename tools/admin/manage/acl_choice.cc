#include "tools/admin/manage/acl_choice.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config/properties.h"
#include "base/text/ascii.h"
#include "base/text/ip_address.h"
#include "base/text/printable.h"
#include "base/text/split.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {
namespace {

using AclOperations = std::vector<auth::Operation>;

constexpr size_t kAclsPerCommandMax = 10'000;

/// A resource that the choice names.
struct AclResource {
  auth::ResourceType type;
  std::string name;
  AclOperations operations;
  auth::Pattern pattern = auth::Pattern::literal;
};

AclOperations operations_on(auth::ResourceType type) {
  using enum auth::Operation;
  switch (type) {
    case auth::ResourceType::topic:
      return {read, write, create, remove, alter, describe, describe_configs, alter_configs, all};
    case auth::ResourceType::group:
      return {read, remove, describe, describe_configs, alter_configs, all};
    case auth::ResourceType::transactional_id:
      return {write, describe, two_phase_commit, all};
    default:
      return {create, alter, describe, cluster_action, describe_configs, alter_configs, idempotent_write, all};
  }
}

std::string operation_names(const AclOperations& operations) {
  std::vector<std::string_view> names;
  for (const auth::Operation operation : operations) names.push_back(auth::name_of(operation));
  return fmt::format("{}", fmt::join(names, ", "));
}

Result<auth::Operation> operation_named(const std::string& text) {
  std::string plain = ascii_lower(text);
  std::erase_if(plain, [](char c) { return c == '-' || c == '_'; });
  AclOperations known;
  for (int n = int(auth::Operation::all); n <= int(auth::Operation::two_phase_commit); ++n)
    if (ascii_lower(auth::name_of(known.emplace_back(static_cast<auth::Operation>(n)))) == plain) return known.back();
  return usage(fmt::format("there is no operation `{}`; expected {}", text, operation_names(known)));
}

/// A denial leaves Describe out, which the other role needs, too.
AclOperations operations_of_roles(const AclChoice& choice, auth::ResourceType type, bool with_describe) {
  using enum auth::Operation;
  AclOperations out;
  const bool topic = type == auth::ResourceType::topic;
  if (choice.producer && (topic || type == auth::ResourceType::transactional_id)) out.push_back(write);
  if (choice.producer && topic) out.push_back(create);
  if (choice.consumer && topic) out.push_back(read);
  if (with_describe && !out.empty()) out.push_back(describe);
  if (choice.consumer && type == auth::ResourceType::group) out.push_back(read);
  return out;
}

Result<AclResource> own_permission(const std::string& text, bool only_view) {
  const std::string name = text.starts_with("weir:") ? text : "weir:" + text;
  if (std::ranges::count(auth::kOwnResources, name) == 0) {
    std::vector<std::string_view> known;
    known.reserve(auth::kOwnResources.size());
    for (const std::string_view own : auth::kOwnResources) known.push_back(own.substr(own.find(':') + 1));
    return usage(fmt::format("there is no permission `{}`; expected {}", text, fmt::join(known, ", ")));
  }
  if (only_view && (name == auth::kFiles || name == auth::kSecrets || name == auth::kNetwork))
    return usage(fmt::format("there is nothing to view in `{0}`; --permission {0} allows their use", text));
  const bool describes = only_view || name == auth::kAudit;
  return AclResource{
      auth::ResourceType::cluster, name, {describes ? auth::Operation::describe : auth::Operation::alter}};
}

Result<AclOperations> named_operations(const AclChoice& choice) {
  AclOperations out;
  for (const std::string& text : choice.operations) {
    TRY_ASSIGN(out.emplace_back(), operation_named(text));
  }
  return out;
}

/// Kafka's resources, each with the named operations and those of the roles.
Result<std::vector<AclResource>> kafka_resources(const AclChoice& choice, bool with_describe) {
  using auth::ResourceType;
  TRY_ASSIGN(const AclOperations named, named_operations(choice));
  std::vector<AclResource> out;
  const auto add = [&](ResourceType type, const std::vector<std::string>& names, bool prefixed) {
    AclOperations operations = operations_of_roles(choice, type, with_describe);
    operations.insert(operations.end(), named.begin(), named.end());
    for (const std::string& name : names)
      out.push_back({type, name, operations, prefixed ? auth::Pattern::prefixed : auth::Pattern::literal});
  };
  add(ResourceType::topic, choice.topics, choice.prefixed);
  add(ResourceType::group, choice.groups, choice.prefixed);
  add(ResourceType::transactional_id, choice.transactional_ids, choice.prefixed);
  if (choice.prefixed && out.empty()) return usage("--prefix needs --topic, --group or --transactional-id");
  if ((choice.producer || choice.consumer) && choice.topics.empty())
    return usage("--producer and --consumer need --topic");
  if (choice.cluster) add(ResourceType::cluster, {auth::kCluster}, false);
  return out;
}

Result<std::vector<AclResource>> own_resources(const AclChoice& choice) {
  std::vector<AclResource> out;
  for (const auto* names : {&choice.permissions, &choice.views}) {
    for (const std::string& name : *names) {
      TRY_ASSIGN(AclResource resource, own_permission(name, names == &choice.views));
      out.push_back(std::move(resource));
    }
  }
  return out;
}

Status check_acl_text(const std::string& text) {
  if (!text.empty() && printable(text) == text && trim_blanks(text) == text) return {};
  return usage(fmt::format("`{}` is empty, or has a control character or a space at one end", text));
}

Status check_resource(const AclResource& resource) {
  const std::string& name = resource.name;
  const std::string_view type = auth::name_of(resource.type);
  const bool prefixed = resource.pattern == auth::Pattern::prefixed;
  TRY(check_acl_text(name));
  if (name == "*" && prefixed) return usage("`*` stands for every name; leave --prefix out");
  if (name != "*" && name.find('*') != std::string::npos) {
    return usage(
        fmt::format("`{}` is not a pattern: `*` alone stands for every name, and a name with --prefix for all "
                    "that begin with it",
                    name));
  }
  constexpr std::string_view kInTopics = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-*";
  if (resource.type == auth::ResourceType::topic && name.find_first_not_of(kInTopics) != std::string::npos)
    return usage(fmt::format("no topic can be named `{}`: a name has letters, digits, `.`, `_` and `-`", name));
  const AclOperations possible = operations_on(resource.type);
  if (resource.operations.empty()) {
    const char* role = resource.type == auth::ResourceType::topic              ? "--producer, --consumer or "
                       : resource.type == auth::ResourceType::group            ? "--consumer or "
                       : resource.type == auth::ResourceType::transactional_id ? "--producer or "
                                                                               : "";
    return usage(fmt::format("nothing is named to do with {} {}; give {}--operation ({})", type, name, role,
                             operation_names(possible)));
  }
  for (const auth::Operation operation : resource.operations) {
    if (std::ranges::count(possible, operation) > 0) continue;
    return usage(fmt::format("{} has no effect on a {}, which has {}; name it in a command of its own",
                             auth::name_of(operation), type, operation_names(possible)));
  }
  return {};
}

std::string principal_named(const std::string& user) { return user.starts_with("User:") ? user : "User:" + user; }

Status check_acl_user(const std::string& user) {
  const std::string name = principal_named(user).substr(5), lower = ascii_lower(name);
  TRY(check_acl_text(name));
  if (lower.starts_with("user:") || lower.starts_with("group:"))
    return usage(fmt::format("no client is `{}`; give a user's name, or User:NAME", user));
  if (name != "*" && name.ends_with('*'))
    return usage(fmt::format("`{}` is not a pattern; name each user, or `*` for all", user));
  return {};
}

Status check_acl_host(const std::string& host) {
  if (const auth::Acl acl{.host = host}; acl.has_range() && acl.has_valid_host()) return {};
  const std::string address = canonical_ip(host);
  if (host == "*" || (!address.empty() && address != "0.0.0.0" && address != "::")) return {};
  return usage(fmt::format(
      "no client comes from `{}`: --host takes one IP address or a range such as 10.0.0.0/8, not a name; repeat it "
      "for several, or leave it out for all",
      host));
}

}  // namespace

bool AclChoice::empty() const {
  return users.empty() && hosts.empty() && topics.empty() && groups.empty() && transactional_ids.empty() &&
         operations.empty() && permissions.empty() && views.empty() && !cluster;
}

Result<std::set<auth::Acl>> AclChoice::expand(auth::Effect effect) const {
  if (users.empty()) return usage("name a user, or `*` for all");
  for (const std::string& user : users) TRY(check_acl_user(user));
  for (const std::string& host : hosts) TRY(check_acl_host(host));
  TRY_ASSIGN(std::vector<AclResource> resources, kafka_resources(*this, effect == auth::Effect::allow));
  for (const AclResource& resource : resources) TRY(check_resource(resource));
  if (resources.empty() && !operations.empty())
    return usage("--operation needs --topic, --group, --transactional-id or --cluster");
  TRY_ASSIGN(const std::vector<AclResource> own, own_resources(*this));
  resources.insert(resources.end(), own.begin(), own.end());
  if (resources.empty())
    return usage("name what it is about: --topic, --group, --transactional-id, --cluster, --permission or --view");
  std::set<auth::Acl> out;
  for (const AclResource& resource : resources) {
    for (const std::string& user : users) {
      for (const std::string& host : hosts.empty() ? std::vector<std::string>{"*"} : hosts)
        for (const auth::Operation operation : resource.operations)
          out.insert({resource.type, resource.pattern, resource.name, principal_named(user), host, operation, effect});
      if (out.size() > kAclsPerCommandMax) return usage("one command creates at most 10,000 ACLs; split it");
    }
  }
  return out;
}

Result<std::set<auth::Acl>> AclChoice::select(const std::set<auth::Acl>& all, Match match) const {
  const bool wide = match == Match::applying;
  TRY_ASSIGN(const AclOperations named, named_operations(*this));
  TRY_ASSIGN(std::vector<AclResource> resources, kafka_resources(*this, true));
  TRY_ASSIGN(std::vector<AclResource> own, own_resources(*this));
  for (size_t i = 0; i < permissions.size(); ++i) own[i].operations = named;
  resources.insert(resources.end(), own.begin(), own.end());
  const auto selects = [&](const auth::Acl& acl) {
    const auto has_operation = [&](const AclOperations& wanted) {
      return wanted.empty() || std::ranges::count(wanted, acl.operation) > 0 ||
             (wide && acl.operation == auth::Operation::all);
    };
    const auto is_chosen = [&](const AclResource& resource) {
      const bool same = acl.pattern == resource.pattern && acl.name == resource.name;
      return acl.type == resource.type && (same || (wide && acl.covers(resource.name))) &&
             has_operation(resource.operations);
    };
    const auto is_user = [&](const std::string& user) {
      return acl.principal == principal_named(user) || acl.principal == user || (wide && acl.principal == "User:*");
    };
    const auto is_host = [&](const std::string& host) {
      return acl.covers_host(host) && (wide || auth::Acl{.host = host}.covers_host(acl.host));
    };
    return (resources.empty() ? has_operation(named) : std::ranges::any_of(resources, is_chosen)) &&
           (users.empty() || std::ranges::any_of(users, is_user)) &&
           (hosts.empty() || std::ranges::any_of(hosts, is_host));
  };
  std::set<auth::Acl> out;
  std::ranges::copy_if(all, std::inserter(out, out.end()), selects);
  return out;
}

}  // namespace weir::manage
