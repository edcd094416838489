#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/auth/quota.h"
#include "tools/admin/client/client.h"

/// Client quotas (KIP-546).
namespace weir::manage {

/// A value as people type it: "10MiB", "50%", "100/s". Errors: invalid_argument.
Result<double> parse_quota(const std::string& key, const std::string& text);
/// "10MiB/s", without rounding.
std::string quota_text(const std::string& key, double value);

Result<auth::QuotaTable> list_quotas(client::Client& client);

/// Maps a quota's key to its new value. An absent value removes the quota.
using QuotaChanges = std::map<std::string, std::optional<double>>;
/// Returns once they are in force on the nodes that respond.
Status change_quotas(client::Client& client, const auth::QuotaEntity& entity, const QuotaChanges& changes);

}  // namespace weir::manage
