#include "replication/controller/security.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ip_address.h"
#include "replication/controller/refusals.h"
#include "replication/metadata/security_records.h"

namespace weir::replication {
namespace {

Error invalid_entry(std::string why) { return {ErrorCode::invalid_request, "request", std::move(why)}; }
Error unacceptable(std::string why) { return {ErrorCode::unacceptable_credential, "request", std::move(why)}; }

template <class Entry>
void set_outcome(Entry& entry, const Status& outcome) {
  entry.error_code = static_cast<int16_t>(outcome.code());
  entry.error_message = outcome ? std::nullopt : std::optional(outcome.error().detail);
}

Status check_name_size(std::string_view name) {
  if (name.size() <= kSecurityNameBytesMax) return {};
  return invalid_entry(fmt::format("A name may have {} bytes, not {}", kSecurityNameBytesMax, name.size()));
}

Status check_room(size_t entries, const char* of_what) {
  if (entries < kSecurityEntriesMax) return {};
  return Error(ErrorCode::policy_violation, "request",
               fmt::format("The cluster has {} {}, which is the limit; remove some", entries, of_what));
}

template <class Response, class Request>
ControllerDecision<Response> too_many_changes(const Request& r) {
  return {{},
          refuse<Response>(r, ErrorCode::policy_violation,
                           fmt::format("One request may change {} entries; split it", kSecurityChangesMax))};
}

template <class Enum>
bool lies_within(Enum value, Enum first, Enum last) {
  return value >= first && value <= last;
}

Status check_new_acl(const auth::Acl& acl) {
  using auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;
  if (acl.type == ResourceType::cluster && acl.name != auth::kCluster &&
      std::ranges::count(auth::kOwnResources, acl.name) == 0) {
    return invalid_entry(fmt::format("The only valid name for the CLUSTER resource is {}, apart from Weir's own: {}",
                                     auth::kCluster, fmt::join(auth::kOwnResources, ", ")));
  }
  if (acl.name.empty()) return invalid_entry("Invalid empty resource name");
  if (!lies_within(acl.type, ResourceType::topic, ResourceType::user)) return invalid_entry("Invalid resourceType");
  if (!lies_within(acl.pattern, Pattern::literal, Pattern::prefixed)) return invalid_entry("Invalid patternType");
  if (!lies_within(acl.operation, Operation::all, Operation::two_phase_commit))
    return invalid_entry("Invalid operation");
  if (!lies_within(acl.effect, Effect::deny, Effect::allow)) return invalid_entry("Invalid permissionType");
  for (const std::string* name : {&acl.name, &acl.principal, &acl.host}) TRY(check_name_size(*name));
  if (!acl.has_valid_host())
    return invalid_entry(
        fmt::format("Invalid host `{}`; give an IP address, a range such as 10.0.0.0/8, or *", acl.host));
  if (acl.principal.find(':') == std::string::npos) {
    return invalid_entry(
        fmt::format("Could not parse principal from `{}` (no colon is present separating the principal type from the "
                    "principal name)",
                    acl.principal));
  }
  return {};
}

Status check_user(const std::string& name, int8_t mechanism) {
  if (name.empty()) return unacceptable("Username must not be empty");
  if (!lies_within(static_cast<auth::Scram>(mechanism), auth::Scram::sha256, auth::Scram::sha512))
    return Error(ErrorCode::unsupported_sasl_mechanism, "request", "Unknown SCRAM mechanism");
  return check_name_size(name);
}

Result<wire::MetadataRecord> credential_change(
    const auth::UserTable& users, const wire::AlterUserScramCredentialsRequest::ScramCredentialDeletion& d) {
  TRY(check_user(d.name, d.mechanism));
  const auto user = users.find(d.name);
  if (user == users.end() || !user->second.contains(static_cast<auth::Scram>(d.mechanism)))
    return Error(ErrorCode::resource_not_found, "request", "Attempt to delete a user credential that does not exist");
  return wire::MetadataRecord(wire::RemoveUserScramCredentialRecord{d.name, d.mechanism});
}

Result<wire::MetadataRecord> credential_change(
    const auth::UserTable& users, const wire::AlterUserScramCredentialsRequest::ScramCredentialUpsertion& u) {
  TRY(check_user(u.name, u.mechanism));
  if (u.iterations < auth::kScramIterationsMin) return unacceptable("Too few iterations");
  if (u.iterations > auth::kScramIterationsMax) return unacceptable("Too many iterations");
  if (u.salt.size() > kSecurityNameBytesMax) return unacceptable("The salt is too long");
  if (u.salted_password.empty() && u.stored_key.empty()) return unacceptable("The salted password is empty");
  if (!users.contains(u.name)) TRY(check_room(users.size(), "users"));
  const auto mechanism = static_cast<auth::Scram>(u.mechanism);
  if (u.salted_password.empty()) {
    const size_t key_bytes = auth::scram_hash(mechanism, "").size();
    if (u.stored_key.size() != key_bytes || u.server_key.size() != key_bytes)
      return unacceptable("The keys do not fit the mechanism");
    return wire::MetadataRecord(
        wire::UserScramCredentialRecord{u.name, u.mechanism, u.salt, u.stored_key, u.server_key, u.iterations});
  }
  return wire::MetadataRecord(credential_record(
      u.name, mechanism,
      auth::scram_credential(mechanism, as_string(u.salted_password), std::string(as_string(u.salt)), u.iterations)));
}

Status check_entity(const auth::QuotaEntity& entity) {
  if (entity.empty()) return invalid_entry("Invalid empty client quota entity");
  for (const auto& [type, name] : entity) {
    TRY(check_name_size(type));
    if (type != auth::kUserEntity && type != auth::kClientEntity && type != auth::kIpEntity)
      return invalid_entry("Unhandled client quota entity type: " + type);
    if (name == "") return invalid_entry(fmt::format("Empty {} not supported", type));
    TRY(check_name_size(name.value_or("")));
  }
  const auto ip = entity.find(auth::kIpEntity);
  if (ip == entity.end()) return {};
  if (entity.size() > 1)
    return invalid_entry("Invalid quota entity combination, IP entity should not be combined with User or ClientId");
  const std::string address = ip->second.value_or("::");
  if (!canonical_ip(address).empty()) return {};
  return invalid_entry(address + " is not a valid IP address; names of hosts are not resolved");
}

Status check_quota(bool of_address, const std::string& key, double value) {
  const bool bytes = key == auth::kProducerByteRate || key == auth::kConsumerByteRate;
  const bool fraction = key == auth::kRequestPercentage || key == auth::kControllerMutationRate;
  TRY(check_name_size(key));
  if (of_address ? key != auth::kConnectionCreationRate : !bytes && !fraction)
    return invalid_entry("Invalid configuration key " + key);
  if (std::isnan(value) || value <= 0) return invalid_entry(fmt::format("Quota {} must be greater than 0", key));
  if (fraction) return {};
  if (value > (bytes ? 0x1p63 : INT32_MAX))
    return invalid_entry(fmt::format("Proposed value for {} is too large for {}.", key, bytes ? "a LONG" : "an INT"));
  return std::fmod(value, 1.0) > 1e-6 ? Status(invalid_entry(key + " cannot be a fractional value.")) : Status();
}

Result<MetadataRecords> quota_changes(const auth::QuotaTable& quotas, const auth::QuotaEntity& entity,
                                      const std::vector<wire::AlterClientQuotasRequest::OpData>& ops) {
  TRY(check_entity(entity));
  const auto known = quotas.find(entity);
  MetadataRecords records;
  std::set<std::string> keys;
  for (const auto& op : ops) {
    if (!keys.insert(op.key).second) return invalid_entry("A quota key is named twice for this entity");
    if (!op.remove) TRY(check_quota(entity.contains(auth::kIpEntity), op.key, op.value));
    if (!op.remove && known == quotas.end()) TRY(check_room(quotas.size(), "entities with quotas"));
    const bool is_set = known != quotas.end() && known->second.contains(op.key);
    if (op.remove ? is_set : !is_set || known->second.at(op.key) != op.value)
      records.emplace_back(quota_record(entity, op.key, op.remove ? std::nullopt : std::optional(op.value)));
  }
  return records;
}

/// Finds the filters that match an ACL without trying each. Filters that leave the same fields open are sorted
/// together, so that those which match are neighbours. The filters must outlive it.
class AclFilterIndex {
 public:
  void add(const auth::AclFilter& filter, size_t number) {
    const Shape shape{.type = filter.type != auth::ResourceType::any,
                      .pattern = filter.pattern > auth::Pattern::match,
                      .operation = filter.operation != auth::Operation::any,
                      .effect = filter.effect != auth::Effect::any,
                      .principal = filter.principal.has_value(),
                      .host = filter.host.has_value(),
                      .name = filter.name.has_value(),
                      .covering = filter.name && filter.pattern == auth::Pattern::match};
    filters_[shape].emplace(
        key_of(shape, filter, text_of(filter.principal), text_of(filter.host), text_of(filter.name)),
        std::pair(&filter, number));
  }

  std::vector<size_t> numbers_matching(const auth::Acl& acl) const {
    std::vector<size_t> numbers;
    for (const auto& [shape, sorted] : filters_) {
      // The names that a prefix covers follow it, and the wildcard covers what the empty prefix does.
      const bool covers_all = shape.covering && acl.pattern == auth::Pattern::literal && acl.name == "*";
      const Key first = key_of(shape, acl, acl.principal, acl.host, covers_all ? std::string_view() : acl.name);
      for (auto at = sorted.lower_bound(first); at != sorted.end() && at->second.first->matches(acl); ++at)
        numbers.push_back(at->second.second);
    }
    return numbers;
  }

 private:
  /// The fields that a filter compares. With `covering`, it also matches the prefixes of its name and the wildcard.
  struct Shape {
    bool type, pattern, operation, effect, principal, host, name, covering;
    auto operator<=>(const Shape&) const = default;
  };
  using Text = std::string_view;
  using Key = std::tuple<auth::ResourceType, auth::Pattern, auth::Operation, auth::Effect, Text, Text, Text>;

  static Text text_of(const std::optional<std::string>& field) { return field ? *field : Text(); }
  template <class AclOrFilter>
  static Key key_of(Shape shape, const AclOrFilter& of, Text principal, Text host, Text name) {
    const auto kept = []<class T>(bool compared, T value) { return compared ? value : T(); };
    return {kept(shape.type, of.type),     kept(shape.pattern, of.pattern),  kept(shape.operation, of.operation),
            kept(shape.effect, of.effect), kept(shape.principal, principal), kept(shape.host, host),
            kept(shape.name, name)};
  }

  std::map<Shape, std::multimap<Key, std::pair<const auth::AclFilter*, size_t>>> filters_;
};

}  // namespace

Status check_filter(const auth::AclFilter& filter) {
  using auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;
  if (!lies_within(filter.type, ResourceType::any, ResourceType::user) ||
      !lies_within(filter.pattern, Pattern::any, Pattern::prefixed))
    return invalid_entry("Unknown patternFilter.");
  if (!lies_within(filter.operation, Operation::any, Operation::two_phase_commit) ||
      !lies_within(filter.effect, Effect::any, Effect::allow))
    return invalid_entry("Unknown entryFilter.");
  return {};
}

ControllerDecision<wire::CreateAclsResponse> decide(const ControllerContext& c, const wire::CreateAclsRequest& r) {
  if (r.creations.size() > kSecurityChangesMax) return too_many_changes<wire::CreateAclsResponse>(r);
  ControllerDecision<wire::CreateAclsResponse> out;
  std::set<auth::Acl> added;
  for (const auto& creation : r.creations) {
    const auth::Acl acl = acl_of(creation, creation.resource_pattern_type);
    const bool is_new = !c.image.acls->contains(acl) && !added.contains(acl);
    Status outcome = check_new_acl(acl);
    if (outcome && is_new) outcome = check_room(c.image.acls->size() + added.size(), "ACLs");
    auto& result = out.response.results.emplace_back();
    if (!outcome) set_outcome(result, outcome);
    if (!outcome || !is_new) continue;
    added.insert(acl);
    out.records.emplace_back(acl_record(acl, Uuid::from_random(c.random.next(), c.random.next())));
  }
  return out;
}

ControllerDecision<wire::DeleteAclsResponse> decide(const ControllerContext& c, const wire::DeleteAclsRequest& r) {
  if (r.filters.size() > kSecurityChangesMax) return too_many_changes<wire::DeleteAclsResponse>(r);
  ControllerDecision<wire::DeleteAclsResponse> out;
  std::deque<auth::AclFilter> filters;
  AclFilterIndex index;
  for (const auto& sent : r.filters) {
    const auth::AclFilter& filter = filters.emplace_back(filter_of(sent));
    const Status valid = check_filter(filter);
    set_outcome(out.response.filter_results.emplace_back(), valid);  // kafkajs tells a null message from an empty one
    if (valid) index.add(filter, filters.size() - 1);
  }
  size_t matches = 0;
  for (const auto& [acl, id] : *c.image.acls) {
    const std::vector<size_t> numbers = index.numbers_matching(acl);
    matches += numbers.size();
    if (matches > kSecurityChangesMax) return too_many_changes<wire::DeleteAclsResponse>(r);
    for (const size_t number : numbers) {
      auto& matching = out.response.filter_results[number].matching_acls.emplace_back();
      set_acl(matching, acl);
      matching.error_message.reset();
    }
    if (!numbers.empty()) out.records.emplace_back(wire::RemoveAccessControlEntryRecord{id});
  }
  return out;
}

ControllerDecision<wire::AlterUserScramCredentialsResponse> decide(const ControllerContext& c,
                                                                   const wire::AlterUserScramCredentialsRequest& r) {
  if (r.deletions.size() + r.upsertions.size() > kSecurityChangesMax)
    return too_many_changes<wire::AlterUserScramCredentialsResponse>(r);
  std::map<std::string, Result<wire::MetadataRecord>> changes;
  const auto take = [&](const auto& change) {
    const auto [entry, first] = changes.try_emplace(change.name, credential_change(*c.image.users, change));
    if (!first && entry->second) {
      entry->second = Error(ErrorCode::duplicate_resource, "request",
                            "A user credential cannot be altered twice in the same request");
    }
  };
  std::ranges::for_each(r.deletions, take);
  std::ranges::for_each(r.upsertions, take);
  ControllerDecision<wire::AlterUserScramCredentialsResponse> out;
  for (auto& [user, change] : changes) {
    auto& result = out.response.results.emplace_back();
    result.user = user;
    set_outcome(result, change ? Status() : change.error());
    if (change) out.records.push_back(std::move(*change));
  }
  return out;
}

ControllerDecision<wire::AlterClientQuotasResponse> decide(const ControllerContext& c,
                                                           const wire::AlterClientQuotasRequest& r) {
  if (r.entries.size() > kSecurityChangesMax) return too_many_changes<wire::AlterClientQuotasResponse>(r);
  std::map<auth::QuotaEntity, Result<MetadataRecords>> changes;
  for (const auto& entry : r.entries) {
    const auth::QuotaEntity entity = entity_of(entry.entity);
    const auto [known, first] = changes.try_emplace(entity, quota_changes(*c.image.quotas, entity, entry.ops));
    if (!first) known->second = invalid_entry("This entity is named twice in the request");
  }
  ControllerDecision<wire::AlterClientQuotasResponse> out;
  for (const auto& [entity, records] : changes) {
    auto& result = out.response.entries.emplace_back();
    set_entity(result.entity, entity);
    set_outcome(result, records ? Status() : records.error());
    if (records && !r.validate_only) out.records.insert(out.records.end(), records->begin(), records->end());
  }
  return out;
}

}  // namespace weir::replication
