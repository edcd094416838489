#include "broker/api/handlers/key_reload.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/config/listener_settings.h"
#include "base/text/ascii.h"
#include "base/text/split.h"
#include "broker/security/listener_security.h"

namespace weir::broker {
namespace {

using Alteration = wire::IncrementalAlterConfigsRequest::AlterableConfig;

Status check_same_tls_value(const Services& node, const Alteration& change) {
  const auto refusal = [&](std::string_view why) {
    return Error(ErrorCode::invalid_request, "config",
                 fmt::format("Cannot update {} dynamically: {}", change.name, why));
  };
  const auto key = config::listener_key(change.name);
  const ListenPlan& plan = node.security->plan();
  const std::string& listener = key->listener;
  if (listener != kHttpListener && std::ranges::none_of(plan.open, [&](const ListenerSpec& l) {
        return ascii_lower(l.name) == listener && plan.protocol_of(l.name).tls;
      }))
    return refusal("this node has no such listener with TLS");
  // The content of a store tells its type.
  const bool same = key->key->name.ends_with("store.type") ||
                    auth::same_secret(config::listener_settings(node.config, listener)[key->key->name],
                                      trim_blanks(change.value.value_or("")));
  if (change.config_operation == 0 && same) return {};
  return refusal(
      "only the value that the node was started with is taken. Replace the file, which the node then reads "
      "by itself, or change the properties file and restart the node");
}

}  // namespace

bool asks_for_key_reload(const wire::IncrementalAlterConfigsRequest& body) {
  if (body.resources.size() != 1 ||
      body.resources[0].resource_type != static_cast<int8_t>(replication::ConfigType::broker))
    return false;
  const std::vector<Alteration>& changes = body.resources[0].configs;
  return !changes.empty() && std::ranges::all_of(changes, [](const Alteration& change) {
    const auto key = config::listener_key(change.name);
    return key && key->key->name.starts_with("ssl.");
  });
}

void reload_keys(const ApiRequest& request, const wire::IncrementalAlterConfigsRequest& body,
                 Reply<wire::IncrementalAlterConfigsResponse> reply) {
  const auto& resource = body.resources[0];
  auto respond = [type = resource.resource_type, name = resource.resource_name,
                  reply = std::move(reply)](const Status& outcome) {
    const ErrorCode code = outcome ? ErrorCode::none : ErrorCode::invalid_request;
    reply({.responses = {{static_cast<int16_t>(code), outcome ? std::nullopt : std::optional(outcome.error().detail),
                          type, name}}});
  };
  if (resource.resource_name != std::to_string(request.node.node_id()))
    return respond(Error(ErrorCode::invalid_request, "config",
                         "Each broker has its own keys: name one, and send the request to it"));
  for (const Alteration& change : resource.configs)
    if (const Status same = check_same_tls_value(request.node, change); !same) return respond(same);
  body.validate_only ? respond({}) : request.node.security->reload(std::move(respond));
}

}  // namespace weir::broker
