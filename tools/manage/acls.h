#pragma once
#include <set>

#include "base/auth/acl.h"
#include "tools/client/client.h"

/// Kafka's three APIs for ACLs (KIP-140). A change returns once it is in force on the nodes that respond.
namespace weir::manage {

Result<std::set<auth::Acl>> list_acls(client::Client& client);
Status create_acls(client::Client& client, const std::set<auth::Acl>& acls);
/// Exactly these, whatever has been added meanwhile.
Status delete_acls(client::Client& client, const std::set<auth::Acl>& acls);

}  // namespace weir::manage
