#include "base/service/owner.h"

#include <fmt/format.h>

#include "base/text/url_text.h"

namespace weir::service {
namespace {

struct NeededRight {
  auth::Operation operation;
  auth::ResourceType type;
  std::string_view name;
};

std::optional<NeededRight> first_missing(const Access& access, const auth::Rights& rights, const Node* node) {
  using enum auth::Operation;
  constexpr auto kTopic = auth::ResourceType::topic, kOfCluster = auth::ResourceType::cluster;
  if (rights.unlimited()) return std::nullopt;
  for (const std::string& name : access.reads)
    if (!rights.may_each(read, kTopic, name)) return NeededRight{read, kTopic, name};
  for (const std::string& name : access.groups)
    if (!rights.may(describe, auth::ResourceType::group, name))
      return NeededRight{describe, auth::ResourceType::group, name};
  for (const std::string& name : access.writes) {
    if (!rights.may(write, kTopic, name)) return NeededRight{write, kTopic, name};
    if (node && !node->topic(name) && !rights.may(create, kTopic, name) &&
        !rights.may(create, kOfCluster, auth::kCluster))
      return NeededRight{create, kTopic, name};
  }
  for (const std::string& name : access.uses)
    if (!rights.may(alter, kOfCluster, name)) return NeededRight{alter, kOfCluster, name};
  return std::nullopt;
}

constexpr std::string_view kClusterOwner = "cluster";

}  // namespace

Status Access::require(const auth::Rights& rights, const Node* node) const {
  const auto missing = first_missing(*this, rights, node);
  return missing ? rights.deny(missing->operation, missing->type, missing->name) : Status();
}

std::string Access::lacking(const auth::Rights& rights, const Node* node) const {
  const auto missing = first_missing(*this, rights, node);
  return missing ? fmt::format("{} on {} {}", name_of(missing->operation), name_of(missing->type), missing->name) : "";
}

std::optional<Owner> owner_for(const auth::Rights& rights, Access access) {
  const std::optional<auth::Identity> who = Node::owner_for(rights);
  return who ? std::optional(Owner{*who, std::move(access)}) : std::nullopt;
}

std::string owner_field(const std::optional<Owner>& owner) {
  if (!owner) return std::string(kClusterOwner);
  std::string text = fmt::format("principal={}&host={}", url_encoded(owner->who.principal),
                                 url_encoded(owner->who.host));
  const auto add = [&](const char* key, const std::set<std::string>& names) {
    for (const std::string& name : names) text += fmt::format("&{}={}", key, url_encoded(name));
  };
  add("reads", owner->access.reads);
  add("writes", owner->access.writes);
  add("uses", owner->access.uses);
  add("groups", owner->access.groups);
  return text;
}

std::optional<Owner> owner_of_field(std::string_view field) {
  if (field == kClusterOwner) return std::nullopt;
  Owner owner;
  for (const auto& [key, value] : query_parameters(field)) {
    if (key == "principal") owner.who.principal = value;
    if (key == "host") owner.who.host = value;
    if (key == "reads") owner.access.reads.insert(value);
    if (key == "writes") owner.access.writes.insert(value);
    if (key == "uses") owner.access.uses.insert(value);
    if (key == "groups") owner.access.groups.insert(value);
  }
  return owner;
}

}  // namespace weir::service
