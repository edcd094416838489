#include "tools/admin/client/versions.h"

#include "base/util/version.h"
#include "base/wire/messages/api_versions.h"

namespace weir::client {

Result<std::optional<WeirVersion>> cluster_level(Client& client) {
  TRY_ASSIGN(Connection* const node, client.any());
  TRY_ASSIGN(const auto offered,
             (node->call<wire::ApiVersionsRequest, wire::ApiVersionsResponse>({"weir", std::string(kVersion)})));
  for (const auto& feature : offered.finalized_features)
    if (feature.name == kWeirVersionFeature) return std::optional(feature.max_version_level);
  return std::optional<WeirVersion>();
}

}  // namespace weir::client
