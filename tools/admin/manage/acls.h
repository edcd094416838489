#pragma once
#include <set>

#include "base/auth/acl.h"
#include "base/text/json_writer.h"
#include "tools/admin/client/client.h"

/// Kafka's three APIs for ACLs (KIP-140). A change returns once it is in force on the nodes that respond.
namespace weir::manage {

const char* effect_word(const auth::Acl& acl);
const char* pattern_word(const auth::Acl& acl);
/// As an array of objects.
void write_acls(JsonWriter& w, const std::set<auth::Acl>& acls);

Result<std::set<auth::Acl>> list_acls(client::Client& client);
Status create_acls(client::Client& client, const std::set<auth::Acl>& acls);
/// Exactly these, whatever has been added meanwhile.
Status delete_acls(client::Client& client, const std::set<auth::Acl>& acls);
/// Fails unless every node that the cluster lists comes to have all of `present` and none of `absent`.
Status confirm_acls(client::Client& client, const std::set<auth::Acl>& present, const std::set<auth::Acl>& absent);

}  // namespace weir::manage
