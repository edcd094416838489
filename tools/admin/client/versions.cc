#include "tools/admin/client/versions.h"

#include <algorithm>

#include "base/util/version.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/weir_call.h"

namespace weir::client {

Result<NodeLevels> levels_of(Connection& node) {
  // Releases up to 0.2.0 do not offer the feature. Of these, only 0.2.0 has WeirCall.
  if (!node.has_api(wire::WeirCallRequest::kApiKey)) return NodeLevels();
  TRY_ASSIGN(const auto offered,
             (node.call<wire::ApiVersionsRequest, wire::ApiVersionsResponse>({"weir", std::string(kVersion)})));
  NodeLevels out{kLevel0_2};
  for (const auto& feature : offered.supported_features)
    if (feature.name == kWeirVersionFeature) out.highest = feature.max_version;
  for (const auto& feature : offered.finalized_features)
    if (feature.name == kWeirVersionFeature) out.cluster = feature.max_version_level;
  return out;
}

Result<WeirVersion> cluster_level(Client& client) {
  TRY_ASSIGN(Connection* const any, client.any());
  TRY_ASSIGN(const NodeLevels first, levels_of(*any));
  if (first.cluster || first.highest == kLevel0_1) return first.cluster.value_or(kLevel0_1);
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>()));
  WeirVersion lowest = first.highest;
  for (const auto& broker : metadata.brokers) {
    const auto node = client.node(broker.node_id);
    if (!node) continue;
    if (const auto levels = levels_of(**node)) lowest = std::min(lowest, levels->cluster.value_or(levels->highest));
  }
  return lowest;
}

}  // namespace weir::client
