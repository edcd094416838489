#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/auth/acl.h"
#include "base/auth/quota.h"
#include "base/auth/scram.h"
#include "base/wire/records/metadata_record.h"

/// ACLs, credentials and quotas as metadata records, and back.
namespace weir::replication {

/// `entry` is a record, or its like in a request or response.
template <class Entry>
auth::Acl acl_of(const Entry& entry, int8_t pattern_type) {
  return {.type = static_cast<auth::ResourceType>(entry.resource_type),
          .pattern = static_cast<auth::Pattern>(pattern_type),
          .name = entry.resource_name,
          .principal = entry.principal,
          .host = entry.host,
          .operation = static_cast<auth::Operation>(entry.operation),
          .effect = static_cast<auth::Effect>(entry.permission_type)};
}
template <class Entry>
void set_acl(Entry& entry, const auth::Acl& acl) {
  entry.resource_type = static_cast<int8_t>(acl.type);
  entry.resource_name = acl.name;
  entry.pattern_type = static_cast<int8_t>(acl.pattern);
  entry.principal = acl.principal;
  entry.host = acl.host;
  entry.operation = static_cast<int8_t>(acl.operation);
  entry.permission_type = static_cast<int8_t>(acl.effect);
}
wire::AccessControlEntryRecord acl_record(const auth::Acl& acl, const Uuid& id);

auth::ScramCredential credential_of(const wire::UserScramCredentialRecord& record);
wire::UserScramCredentialRecord credential_record(const std::string& user, auth::Scram mechanism,
                                                  const auth::ScramCredential& credential);

/// Records, requests and responses each have a type of their own for the parts of an entity.
template <class Part>
auth::QuotaEntity entity_of(const std::vector<Part>& parts) {
  auth::QuotaEntity entity;
  for (const Part& part : parts) entity[part.entity_type] = part.entity_name;
  return entity;
}
template <class Part>
void set_entity(std::vector<Part>& parts, const auth::QuotaEntity& entity) {
  for (const auto& [type, name] : entity) parts.push_back({type, name});
}
/// Without a value, it removes the quota.
wire::ClientQuotaRecord quota_record(const auth::QuotaEntity& entity, const std::string& key,
                                     std::optional<double> value);

}  // namespace weir::replication
