#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/http/secret_parts.h"
#include "broker/api/handlers.h"
#include "broker/api/listing.h"
#include "broker/context/topic_settings.h"
#include "replication/controller/topics.h"

namespace weir::broker {
namespace {

using Response = wire::DescribeConfigsResponse;
using Resource = wire::DescribeConfigsRequest::DescribeConfigsResource;

// Groups and subscriptions in one request. They need not exist, so nothing else limits the response.
constexpr size_t kFreeNamesMax = 10'000;

Response::DescribeConfigsResourceResult describe(const config::KeyInfo& key, const config::Effective& value,
                                                 std::vector<config::Synonym> synonyms, bool read_only,
                                                 const wire::DescribeConfigsRequest& body) {
  Response::DescribeConfigsResourceResult out;
  out.name = key.name;
  auto shown = [&](const std::string& v) {
    const bool has_address = v.find("://") != std::string::npos;
    return key.is_secret() ? std::nullopt : std::optional(has_address ? hide_url_passwords(v) : v);
  };
  bool unset_number = value.value.empty() && !key.is_text();
  out.value = unset_number ? std::nullopt : shown(value.value);
  out.is_sensitive = key.is_secret();
  out.read_only = read_only;
  out.config_source = static_cast<int8_t>(value.source);
  out.config_type = static_cast<int8_t>(key.type);
  if (body.include_documentation)
    out.documentation = key.doc;
  else
    out.documentation = std::nullopt;
  if (body.include_synonyms) {
    for (config::Synonym& s : synonyms) out.synonyms.push_back({s.name, shown(s.value), static_cast<int8_t>(s.source)});
  }
  return out;
}

bool asked_for(const Resource& resource, const std::string& name) {
  if (!resource.configuration_keys || resource.configuration_keys->empty()) return true;
  return std::find(resource.configuration_keys->begin(), resource.configuration_keys->end(), name) !=
         resource.configuration_keys->end();
}

/// For topics, groups and subscriptions to client metrics. `own`: the source of what the resource itself has set.
std::vector<Response::DescribeConfigsResourceResult> describe_keys(std::span<const config::KeyInfo> keys,
                                                                   config::Source own, const config::Layers& layers,
                                                                   const Resource& resource,
                                                                   const wire::DescribeConfigsRequest& body) {
  auto rename = [own](config::Source& source) { source = source == config::Source::topic ? own : source; };
  std::vector<Response::DescribeConfigsResourceResult> configs;
  const auto add = [&](const config::KeyInfo& key) {
    if (!asked_for(resource, key.name)) return;
    config::Effective value = config::effective_topic_value(key, layers);
    std::vector<config::Synonym> synonyms;
    if (body.include_synonyms) synonyms = config::synonyms_of_topic_key(key, layers);
    rename(value.source);
    for (config::Synonym& synonym : synonyms) rename(synonym.source);
    configs.push_back(describe(key, value, std::move(synonyms), key.mode == config::UpdateMode::read_only, body));
  };
  for (const config::KeyInfo& key : keys) add(key);
  for (const auto& [name, value] : *layers.topic) {  // those of accepted_keys.def are described only where they are set
    if (std::ranges::count(keys, name, &config::KeyInfo::name) > 0) continue;
    const auto* key = own == config::Source::group ? config::find_group_key(name) : config::find_topic_key(name);
    if (key) add(*key);
  }
  return configs;
}

Response::DescribeConfigsResult describe_resource(const ApiRequest& request, const wire::DescribeConfigsRequest& body,
                                                  const Resource& resource, size_t& free_names) {
  const auto& image = request.image();
  const auto& broker = request.node.config;
  Response::DescribeConfigsResult out;
  out.resource_type = resource.resource_type;
  out.resource_name = resource.resource_name;
  out.error_message = std::nullopt;
  auto fail = [&](ErrorCode code, std::string message) {
    out.error_code = wire_code(code), out.error_message = std::move(message);
  };
  switch (const auto type = static_cast<replication::ConfigType>(resource.resource_type)) {
    case replication::ConfigType::topic: {
      if (auto bad = replication::check_topic_name(resource.resource_name); bad.code != ErrorCode::none) {
        fail(bad.code, bad.message);
        break;
      }
      if (!image.topic(resource.resource_name)) {
        fail(ErrorCode::unknown_topic_or_partition, "there is no topic " + resource.resource_name);
        break;
      }
      out.configs = describe_keys(config::topic_keys(), config::Source::topic,
                                  layers_of_topic(image, broker, resource.resource_name), resource, body);
      break;
    }
    case replication::ConfigType::broker: {
      bool cluster_default = resource.resource_name.empty();
      if (!cluster_default && resource.resource_name != std::to_string(broker.node_id)) {
        fail(ErrorCode::invalid_request, "Unexpected broker id, expected " + std::to_string(broker.node_id) +
                                             " or empty string, but received " + resource.resource_name);
        break;
      }
      config::Layers layers = layers_of_broker(image, broker, broker.node_id);
      for (const config::KeyInfo& key : config::broker_keys()) {
        if (!asked_for(resource, key.name)) continue;
        if (cluster_default) {
          // Only configs that were set for all brokers.
          auto set = layers.dynamic_default->find(key.name);
          if (set == layers.dynamic_default->end()) continue;
          config::Effective value{set->second, config::Source::dynamic_default_broker};
          out.configs.push_back(describe(key, value, {{key.name, set->second, value.source}}, false, body));
        } else {
          out.configs.push_back(describe(key, config::effective_broker_value(key, layers),
                                         config::synonyms_of_broker_key(key, layers),
                                         key.mode == config::UpdateMode::read_only, body));
        }
      }
      break;
    }
    case replication::ConfigType::group:
    case replication::ConfigType::client_metrics:
      if (resource.resource_name.empty())
        fail(ErrorCode::invalid_request, "The name must not be empty");
      else if (++free_names > kFreeNamesMax)
        fail(ErrorCode::invalid_request,
             fmt::format("A request may describe at most {} groups and subscriptions", kFreeNamesMax));
      else if (type == replication::ConfigType::group)
        out.configs = describe_keys(config::group_keys(), config::Source::group,
                                    layers_of_group(image, broker, resource.resource_name), resource, body);
      else
        out.configs = describe_keys(config::client_metrics_keys(), config::Source::client_metrics,
                                    {.topic = &image.config(type, resource.resource_name)}, resource, body);
      break;
    default:
      fail(ErrorCode::invalid_request,
           "resource type " + std::to_string(resource.resource_type) + " has no configs here");
  }
  return out;
}

}  // namespace

/// KIP-1142. Version 0 lists only the subscriptions to client metrics.
WEIR_API(ListConfigResources, list_config_resources) {
  using replication::ConfigType;
  constexpr int8_t kBrokerLogger = 8;
  wire::ListConfigResourcesResponse response;
  std::set<int8_t> types(body.resource_types.begin(), body.resource_types.end());
  if (request.version() == 0) types = {static_cast<int8_t>(ConfigType::client_metrics)};
  const bool all = types.empty();
  auto wanted = [&](ConfigType type) { return types.erase(static_cast<int8_t>(type)) > 0 || all; };
  auto add = [&](ConfigType type, std::string name) {
    response.config_resources.push_back({std::move(name), static_cast<int8_t>(type)});
  };
  for (const ConfigType type : {ConfigType::group, ConfigType::client_metrics}) {
    if (!wanted(type)) continue;
    for (const auto& [resource, configs] : request.image().configs)
      if (resource.first == type) add(type, resource.second);
  }
  if (wanted(ConfigType::broker))
    for (const auto& [id, broker] : request.image().brokers) add(ConfigType::broker, std::to_string(id));
  if (wanted(ConfigType::topic))
    for (const auto& [name, topic] : request.image().topics) add(ConfigType::topic, name);
  if (types.size() > types.count(kBrokerLogger))
    return reply({.error_code = wire_code(ErrorCode::unsupported_version)});
  reply(std::move(response));
}

WEIR_API(DescribeConfigs, describe_configs) {
  const size_t count = body.resources.size();
  // A resource named twice is described once.
  auto add = [request, body = std::move(body), seen = std::set<std::pair<int8_t, std::string>>(),
              free_names = size_t{0}](size_t i, Response& response) mutable -> size_t {
    const Resource& resource = body.resources[i];
    if (!seen.emplace(resource.resource_type, resource.resource_name).second) return 0;
    return response.results.emplace_back(describe_resource(request, body, resource, free_names)).configs.size();
  };
  respond_in_slices(request, count, std::move(reply), std::move(add));
}

}  // namespace weir::broker
