#include "replication/metadata/security_records.h"

namespace weir::replication {

wire::AccessControlEntryRecord acl_record(const auth::Acl& acl, const Uuid& id) {
  wire::AccessControlEntryRecord record;
  record.id = id;
  set_acl(record, acl);
  return record;
}

auth::ScramCredential credential_of(const wire::UserScramCredentialRecord& record) {
  const auto text = [](const std::vector<uint8_t>& bytes) { return std::string(bytes.begin(), bytes.end()); };
  return {text(record.salt), text(record.stored_key), text(record.server_key), record.iterations};
}

wire::UserScramCredentialRecord credential_record(const std::string& user, auth::Scram mechanism,
                                                  const auth::ScramCredential& credential) {
  const auto bytes = [](const std::string& text) { return std::vector<uint8_t>(text.begin(), text.end()); };
  return {.name = user,
          .mechanism = static_cast<int8_t>(mechanism),
          .salt = bytes(credential.salt),
          .stored_key = bytes(credential.stored_key),
          .server_key = bytes(credential.server_key),
          .iterations = credential.iterations};
}

wire::ClientQuotaRecord quota_record(const auth::QuotaEntity& entity, const std::string& key,
                                     std::optional<double> value) {
  wire::ClientQuotaRecord record{.entity = {}, .key = key, .value = value.value_or(0), .remove = !value};
  set_entity(record.entity, entity);
  return record;
}

}  // namespace weir::replication
