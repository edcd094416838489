#include <algorithm>

#include "base/wire/apis.h"
#include "broker/api/dispatch.h"
#include "broker/api/handlers.h"
#include "replication/controller/isr_changes.h"

namespace weir::broker {
namespace {

bool is_letter_or_digit(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

/// KIP-511: letters and digits, with '-' and '.' between them. The client's name ends up in logs and metric labels.
bool is_software_name(std::string_view text) {
  return !text.empty() && is_letter_or_digit(text.front()) && is_letter_or_digit(text.back()) &&
         std::all_of(text.begin(), text.end(), [](char c) { return is_letter_or_digit(c) || c == '-' || c == '.'; });
}

/// KIP-1242. As in Kafka, only brokers check it, and only after the login, when clients ask once more.
bool is_misdirected(const ApiRequest& request, const wire::ApiVersionsRequest& body) {
  if (!body.cluster_id || !request.connection->session.authenticated ||
      std::ranges::count(request.node.controller_listeners, request.connection->listener()) > 0)
    return false;
  const auto self = request.node.quorum.identity();
  return body.cluster_id != self.cluster_id || body.node_id != self.node_id;
}

}  // namespace

WEIR_API(ApiVersions, api_versions) {
  if (request.version() >= 3) {
    if (!is_software_name(body.client_software_name) || !is_software_name(body.client_software_version) ||
        body.cluster_id.has_value() != (body.node_id != -1))
      return reply({.error_code = wire_code(ErrorCode::invalid_request)});
    constexpr size_t kKeptMax = 64;
    request.connection->session.software_name = body.client_software_name.substr(0, kKeptMax);
    request.connection->session.software_version = body.client_software_version.substr(0, kKeptMax);
  }
  if (is_misdirected(request, body)) return reply({.error_code = wire_code(ErrorCode::rebootstrap_required)});
  // Weir's own APIs are advertised only to its own tools: other clients may stumble over unknown API keys.
  const bool own_tool = body.client_software_name == "weir";
  wire::ApiVersionsResponse response;
  for (const wire::ApiRow& row : wire::all_apis()) {
    ServedRange range = served(row.key);
    const bool for_tools = row.key == wire::WeirNodeViewRequest::kApiKey || row.key >= wire::WeirCallRequest::kApiKey;
    if (range.max < range.min || !(row.advertised() || (own_tool && for_tools))) continue;
    if (is_offered(request.node, *request.connection, row.key))
      response.api_keys.push_back({row.key, row.min, row.max});
  }
  if (request.from_peer) response.identity = request.node.quorum.identity();
  // The levels this build supports, as the controller enforces them; the finalized levels come from the metadata.
  auto supported = replication::supported_features();
  supported.push_back({replication::kKRaftVersion, 0, 1});  // belongs to the quorum, not to the controller
  for (const replication::FeatureRange& f : supported) {
    // Clients before version 4 cannot read a minimum of 0 (KAFKA-17011).
    if (request.version() < 4 && f.min == 0) continue;
    response.supported_features.push_back({f.name, f.min, f.max});
  }
  response.finalized_features_epoch = request.image().offset;
  for (const auto& [name, level] : request.image().features)
    if (level > 0) response.finalized_features.push_back({name, level, level});
  if (const int16_t level = request.node.quorum.kraft_version(); level > 0)
    response.finalized_features.push_back({replication::kKRaftVersion, level, level});
  reply(std::move(response));
}

}  // namespace weir::broker
