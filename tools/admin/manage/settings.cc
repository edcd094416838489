#include "tools/admin/manage/settings.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/config/config.h"
#include "base/config/units.h"
#include "base/text/ascii.h"
#include "base/wire/messages/describe_configs.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/survey.h"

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

/// The ConfigSource of what is set for the resource itself.
int8_t own_source(Resource type, const std::string& name) {
  if (type == Resource::broker) return name.empty() ? 3 : 2;
  return type == Resource::topic ? 1 : 8;
}

std::optional<std::string> inherited_value(const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& config,
                                           int8_t own) {
  if (config.config_source != own) return config.value;
  // A synonym such as log.retention.hours has another unit.
  for (const auto& synonym : config.synonyms)
    if (synonym.source != own && config.name.ends_with(".ms") == synonym.name.ends_with(".ms")) return synonym.value;
  return std::nullopt;
}

Status send_edit(client::Client& client, Resource type, const std::string& name, const SettingsEdit& edit,
                 bool validate_only) {
  constexpr int8_t kSet = 0, kDelete = 1;
  wire::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
  TRY_ASSIGN(const SettingValues values, plain_settings(edit.set));
  for (const auto& [key, value] : values) resource.configs.push_back({key, kSet, value});
  for (const std::string& key : edit.unset) resource.configs.push_back({key, kDelete, std::nullopt});
  if (resource.configs.empty()) return usage("no settings to change were given");
  return admin(client, [&]() -> Status {
    TRY_ASSIGN(auto response,
               (client.call_any<wire::IncrementalAlterConfigsRequest, wire::IncrementalAlterConfigsResponse>(request)));
    for (const auto& r : response.responses) TRY(client::answered(r.error_code, name, r.error_message));
    return {};
  });
}

}  // namespace

Result<Resource> parse_resource(const std::string& text) {
  if (text == "topic" || text == "topics") return Resource::topic;
  if (text == "broker" || text == "brokers") return Resource::broker;
  if (text == "group" || text == "groups") return Resource::group;
  return usage(fmt::format("`{}` has no settings; expected topic, broker or group", text));
}

std::string setting_value(const std::vector<Setting>& settings, std::string_view name) {
  const auto found = std::ranges::find(settings, name, &Setting::name);
  return found == settings.end() ? "" : found->value.value_or("");
}

Result<std::pair<std::string, std::string>> parse_pair(const std::string& text) {
  size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) return usage(fmt::format("`{}` is not KEY=VALUE", text));
  return std::pair(text.substr(0, equals), text.substr(equals + 1));
}

Result<SettingValues> parse_settings(const std::vector<std::string>& pairs) {
  SettingValues out;
  for (const std::string& text : pairs) {
    TRY_ASSIGN(auto pair, parse_pair(text));
    out[pair.first] = std::move(pair.second);
  }
  return out;
}

Result<SettingValues> plain_settings(SettingValues values) {
  for (auto& [name, value] : values) {
    auto plain = config::without_unit(name, value);
    if (!plain) return Error::reason(plain.code(), "client", plain.error().detail);
    value = std::move(*plain);
  }
  return values;
}

std::optional<std::string> shown_value(const std::string& name, const std::optional<std::string>& value) {
  return value ? std::optional(config::with_unit(name, *value)) : std::nullopt;
}

Result<std::vector<Setting>> describe_settings(client::Client& client, Resource type, const std::string& name) {
  wire::DescribeConfigsRequest request;
  request.include_documentation = request.include_synonyms = true;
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
    s.is_secret = c.is_sensitive;
    s.is_default = c.config_source == 5 || (type == Resource::topic && c.config_source != 1);
    s.is_own = c.config_source == own_source(type, name);
    s.inherited = inherited_value(c, own_source(type, name));
    s.read_only = c.read_only;
    s.source = source_name(c.config_source);
    s.documentation = c.documentation.value_or("");
    out.push_back(std::move(s));
  }
  std::sort(out.begin(), out.end(), [](const Setting& a, const Setting& b) { return a.name < b.name; });
  return out;
}

Result<std::vector<Setting>> describe_with_defaults(client::Client& client, Resource type, const std::string& name) {
  TRY_ASSIGN(auto settings, describe_settings(client, type, name));
  const auto lacks_default = [](const Setting& s) { return s.is_own && !s.inherited; };
  if (type != Resource::topic || std::ranges::none_of(settings, lacks_default)) return settings;
  TRY_ASSIGN(const auto nodes, Survey(client).nodes());
  for (const BrokerId node : nodes) {
    const auto of_node = describe_settings(client, Resource::broker, std::to_string(node));
    if (!of_node) continue;
    config::Values values;
    for (const Setting& s : *of_node)
      if (!s.is_default && s.value) values[s.name] = *s.value;
    for (Setting& s : settings) {
      if (const config::KeyInfo* key = config::find_topic_key(s.name); key != nullptr && lacks_default(s))
        s.inherited = config::effective_topic_value(*key, {.file = &values}).value;
    }
    break;
  }
  return settings;
}

bool SettingChange::removes_records() const {
  if (!from || !to) return false;
  if (name == "remote.storage.enable") return ascii_lower(*from) == "true" && ascii_lower(*to) != "true";
  if (name.ends_with("cleanup.policy")) {
    const auto adds = [&](const char* policy) {
      return to->find(policy) != std::string::npos && from->find(policy) == std::string::npos;
    };
    return adds("delete") || adds("compact");
  }
  // As an unsigned number, -1 is the largest limit.
  const auto limit = [](const std::string& text) { return std::strtoull(text.c_str(), nullptr, 10); };
  return (name.starts_with("retention.") || name.starts_with("log.retention.")) && limit(*to) < limit(*from);
}

std::vector<SettingChange> diff_settings(const std::vector<Setting>& current, const SettingsEdit& edit) {
  const auto find = [&](const std::string& name) {
    const auto found = std::ranges::find(current, name, &Setting::name);
    return found == current.end() ? Setting() : *found;
  };
  std::vector<SettingChange> out;
  for (const auto& [name, value] : edit.set) {
    const Setting now = find(name);
    if (now.is_own && now.value == value) continue;
    out.push_back({name, now.value, now.is_secret ? std::nullopt : std::optional(value), !now.is_own, false});
  }
  for (const std::string& name : edit.unset)
    if (const Setting now = find(name); now.is_own) out.push_back({name, now.value, now.inherited, false, true});
  return out;
}

Result<std::vector<SettingChange>> preview_settings(client::Client& client, Resource type, const std::string& name,
                                                    SettingsEdit edit) {
  TRY(send_edit(client, type, name, edit, true));
  TRY_ASSIGN(edit.set, plain_settings(std::move(edit.set)));
  auto current = edit.unset.empty() ? describe_settings(client, type, name)
                                    : describe_with_defaults(client, type, name);
  if (current) return diff_settings(*current, edit);
  if (type != Resource::broker) return current.error();
  // The settings of a broker that is down can be changed, but not read.
  std::vector<SettingChange> changes = diff_settings({}, edit);
  for (const std::string& key : edit.unset) changes.push_back({key, {}, {}, false, true});
  return changes;
}

Status alter_settings(client::Client& client, Resource type, const std::string& name, const SettingsEdit& edit,
                      const std::vector<SettingChange>& changes) {
  TRY(send_edit(client, type, name, edit, false));
  // The cluster may spell a value differently, and others may change it back, so a timeout is not an error.
  becomes_visible(client, 5'000, [&](client::Client& observer) {
    const auto now = describe_settings(observer, type, name);
    return !now || std::ranges::all_of(changes, [&](const SettingChange& change) {
      const auto found = std::ranges::find(*now, change.name, &Setting::name);
      if (found == now->end()) return change.is_default;
      return found->is_own == change.was_default || found->value != change.from || found->is_secret;
    });
  });
  return {};
}

}  // namespace weir::manage
