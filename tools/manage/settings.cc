#include "tools/manage/settings.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/messages/describe_configs.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "tools/manage/errors.h"

namespace weir::manage {
namespace {

// Kafka: ConfigEntry.ConfigSource.
std::string_view source_name(int8_t source) {
  switch (source) {
    case 1:
      return "topic";
    case 2:
      return "broker";
    case 3:
      return "all brokers";
    case 4:
      return "server.properties";
    case 5:
      return "default";
    case 8:
      return "group";
    default:
      return "unknown";
  }
}

}  // namespace

Result<Resource> parse_resource(const std::string& text) {
  if (text == "topic" || text == "topics") return Resource::topic;
  if (text == "broker" || text == "brokers") return Resource::broker;
  if (text == "group" || text == "groups") return Resource::group;
  return usage(fmt::format("`{}` has no settings; expected topic, broker or group", text));
}

Result<std::pair<std::string, std::string>> parse_pair(const std::string& text) {
  size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) return usage(fmt::format("`{}` is not KEY=VALUE", text));
  return std::pair(text.substr(0, equals), text.substr(equals + 1));
}

Result<std::vector<Setting>> describe_settings(client::Client& client, Resource type, const std::string& name) {
  wire::DescribeConfigsRequest request;
  request.include_documentation = true;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
  resource.configuration_keys.reset();
  // Only a broker itself knows its own settings.
  bool own = type == Resource::broker && !name.empty();
  Result<wire::DescribeConfigsResponse> response{ErrorCode::unknown_server_error};
  if (own) {
    if (name.find_first_not_of("0123456789") != std::string::npos || name.size() > 9)
      return usage(fmt::format("`{}` is not a broker id; expected a number or `default`", name));
    response = client.call_node<wire::DescribeConfigsRequest, wire::DescribeConfigsResponse>(std::stoi(name), request);
  } else {
    response = client.call_any<wire::DescribeConfigsRequest, wire::DescribeConfigsResponse>(request);
  }
  if (!response) return response.error();
  if (response->results.size() != 1) return failed("the response names no resource", ErrorCode::malformed);
  const auto& result = response->results[0];
  TRY(client::answered(result.error_code, name, result.error_message));
  std::vector<Setting> out;
  for (const auto& c : result.configs) {
    Setting s;
    s.name = c.name;
    if (!c.is_sensitive) s.value = c.value;
    s.is_default = c.config_source == 5 || (type == Resource::topic && c.config_source != 1);
    s.read_only = c.read_only;
    s.source = source_name(c.config_source);
    s.documentation = c.documentation.value_or("");
    out.push_back(std::move(s));
  }
  std::sort(out.begin(), out.end(), [](const Setting& a, const Setting& b) { return a.name < b.name; });
  return out;
}

Status alter_settings(client::Client& client, Resource type, const std::string& name,
                      const std::vector<std::string>& set, const std::vector<std::string>& unset) {
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
  for (const std::string& text : set) {
    TRY_ASSIGN(auto pair, parse_pair(text));
    auto& c = resource.configs.emplace_back();
    c.name = pair.first;
    c.value = pair.second;
  }
  for (const std::string& key : unset) {
    auto& c = resource.configs.emplace_back();
    c.name = key;
    c.config_operation = 1;  // DELETE
    c.value.reset();
  }
  if (resource.configs.empty()) return usage("no settings to change were given");
  return admin(client, [&]() -> Status {
    TRY_ASSIGN(auto response,
               (client.call_any<wire::IncrementalAlterConfigsRequest, wire::IncrementalAlterConfigsResponse>(request)));
    for (const auto& r : response.responses) TRY(client::answered(r.error_code, name, r.error_message));
    return {};
  });
}

}  // namespace weir::manage
