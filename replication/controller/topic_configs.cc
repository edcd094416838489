#include "replication/controller/topic_configs.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/entity_setting.h"
#include "base/cluster/own_topics.h"
#include "base/config/properties.h"
#include "base/text/split.h"
#include "replication/controller/planned_moves.h"
#include "replication/controller/tiers.h"
#include "replication/controller/topics.h"
#include "replication/metadata/share_version.h"
#include "replication/metadata/weir_version.h"

namespace weir::replication {

namespace {

enum Operation : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

PartError check_resource(const ControllerContext& c, int8_t type, const std::string& name) {
  switch (static_cast<ConfigType>(type)) {
    case ConfigType::topic:
      if (name.empty()) return {ErrorCode::invalid_request, "Default topic resources are not allowed."};
      if (PartError e = check_topic_name(name); e.code != ErrorCode::none) return e;
      if (!c.image.topic(name))
        return {ErrorCode::unknown_topic_or_partition, "The topic '" + name + "' does not exist."};
      return {};
    case ConfigType::broker:
      if (!std::all_of(name.begin(), name.end(), [](char ch) { return ch >= '0' && ch <= '9'; }) || name.size() > 9)
        return {ErrorCode::invalid_request, "Unable to parse broker name " + name + " as a base 10 number."};
      if (name.empty()) return {};  // the defaults of all brokers
      if (BrokerId id = std::stoi(name); !c.image.broker(id) || std::to_string(id) != name)
        return {ErrorCode::invalid_request, "No broker with id " + name + " is registered."};
      return {};
    case ConfigType::client_metrics:
      if (name.empty()) return {ErrorCode::invalid_request, "A subscription to client metrics needs a name."};
      return {};
    case ConfigType::group:
      if (name.empty()) return {ErrorCode::invalid_request, "Default group resources are not allowed."};
      return {};
  }
  return {ErrorCode::invalid_request, "Unsupported resource type " + std::to_string(type) + "."};
}

/// Applies one change to `overrides`.
PartError change(const ControllerContext& c, ConfigType type,
                 const wire::IncrementalAlterConfigsRequest::AlterableConfig& op, ConfigMap& overrides) {
  if (op.config_operation == kDelete) {
    overrides.erase(op.name);
    return {};
  }
  if (!op.value) return {ErrorCode::invalid_request, "Null value not supported for : " + op.name};
  if (op.config_operation == kSet) {
    overrides[op.name] = *op.value;
    return {};
  }
  if (op.config_operation != kAppend && op.config_operation != kSubtract)
    return {ErrorCode::invalid_request, "Unknown config operation " + std::to_string(op.config_operation)};
  const char* word = op.config_operation == kAppend ? "APPEND" : "SUBTRACT";
  if (c.options.configs.is_list && !c.options.configs.is_list(type, op.name))
    return {ErrorCode::invalid_config,
            std::string("Can't ") + word + " to key " + op.name + " because its type is not LIST."};
  std::string base;
  if (auto it = overrides.find(op.name); it != overrides.end())
    base = it->second;
  else if ((type == ConfigType::topic || op.name == "log.cleanup.policy") && c.options.configs.topic_default)
    base = c.options.configs.topic_default(c.image, type == ConfigType::topic ? op.name : "cleanup.policy")
               .value_or("");
  std::vector<std::string> items = split_list(base);
  const std::vector<std::string> operands = split_list(*op.value);
  if (op.config_operation == kAppend) {
    std::set<std::string> present(items.begin(), items.end());
    for (const std::string& item : operands)
      if (present.insert(item).second) items.push_back(item);
  } else {
    const std::set<std::string> unwanted(operands.begin(), operands.end());
    std::erase_if(items, [&](const std::string& item) { return unwanted.contains(item); });
  }
  overrides[op.name] = fmt::format("{}", fmt::join(items, ","));
  return {};
}

/// Records that turn one set of overrides into another.
void add_difference(ConfigType type, const std::string& resource, const ConfigMap& before, const ConfigMap& after,
                    MetadataRecords& out) {
  for (const auto& [key, value] : before)
    if (!after.count(key)) out.push_back(config_record(type, resource, key, std::nullopt));
  for (const auto& [key, value] : after)
    if (auto it = before.find(key); it == before.end() || it->second != value)
      out.push_back(config_record(type, resource, key, value));
}

/// Checks a group's new dead-letter topic. Without a topic, the group needs no owner.
PartError settle_letter_topic(const ControllerContext& c, const ConfigMap& before, ConfigMap& after) {
  const std::string key = config::kLetterTopicKey;
  const std::string topic = after.contains(key) ? after.at(key) : "";
  if (topic.empty()) after.erase(config::kLetterOwnerKey);
  if (topic.empty() || (before.contains(key) && before.at(key) == topic)) return {};
  if (topic.starts_with("__"))
    return {ErrorCode::invalid_config,
            key + " must not start with '__', which marks internal topics. Choose another name."};
  if (const PartError e = check_topic_name(topic); e.code != ErrorCode::none)
    return {ErrorCode::invalid_config, key + ": " + e.message};
  if (share_version(c.image) >= kDeadLetterVersion) return {};
  return {ErrorCode::invalid_config, key +
                                         " needs share.version 2. Upgrade all nodes, and remove weir.version.max if it "
                                         "holds the level. If the feature stays lower, raise it with kafka-features."};
}

/// A topic that keeps whole histories sets these itself, so that no change of the nodes' defaults can cut them.
constexpr std::pair<const char*, const char*> kKeptForEntities[] = {
    {"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};

PartError settle_entities(const MetadataImage& image, const std::string& topic, ConfigMap& after) {
  if (after.contains(kEntitiesSetting) && finalized_level(image) < kLevel0_7)
    return {ErrorCode::invalid_config,
            fmt::format("{} needs weir.version {}: {}", kEntitiesSetting, kLevel0_7, kLevelAdvice)};
  if (histories_of(after) != Histories::whole) return {};
  if (is_internal_topic(topic))
    return {ErrorCode::invalid_config, topic + " holds the cluster's own state, and cannot hold entities."};
  const auto refuse = [&](std::string_view key, std::string_view needed) {
    return PartError{
        ErrorCode::invalid_config,
        fmt::format(
            "Entities in {} would lose events. Give the topic {}={}, or {}=partial to accept incomplete histories.",
            topic, key, needed, kEntitiesSetting)};
  };
  const bool is_new = histories_of(image.config(ConfigType::topic, topic)) != Histories::whole;
  for (const auto& [key, needed] : kKeptForEntities) {
    if (is_new) after.try_emplace(key, needed);
    if (!after.contains(key) || after.at(key) != needed) return refuse(key, needed);
  }
  constexpr const char* kDeletesTier = "remote.log.delete.on.disable";
  return after.contains(kDeletesTier) && after.at(kDeletesTier) == "true" ? refuse(kDeletesTier, "false") : PartError{};
}

/// Shared by both requests: `edit` makes the new overrides of each resource.
template <class Response, class Request, class Edit>
ControllerDecision<Response> alter(const ControllerContext& c, const Request& r, Edit edit) {
  ControllerDecision<Response> d;
  std::map<std::pair<int8_t, std::string>, int> named;
  for (const auto& resource : r.resources) named[{resource.resource_type, resource.resource_name}]++;
  for (const auto& resource : r.resources) {
    PartError e = check_resource(c, resource.resource_type, resource.resource_name);
    auto type = static_cast<ConfigType>(resource.resource_type);
    if (named[{resource.resource_type, resource.resource_name}] > 1)
      e = {ErrorCode::invalid_request, "Each resource must appear at most once."};
    std::set<std::string> keys;
    for (const auto& config : resource.configs)
      if (!keys.insert(config.name).second && e.code == ErrorCode::none)
        e = {ErrorCode::invalid_request, "Error due to duplicate config keys"};
    const ConfigMap& before = c.image.config(type, resource.resource_name);
    ConfigMap after = before;
    if (e.code == ErrorCode::none) e = edit(type, resource, after);
    if (e.code == ErrorCode::none) e = validate_configs(c, type, resource.resource_name, after);
    if (e.code == ErrorCode::none && type == ConfigType::topic)
      e = check_own_topic(resource.resource_name, before, after);
    if (e.code == ErrorCode::none && type == ConfigType::broker)
      e = check_drained_brokers(resource.resource_name, after);
    if (e.code == ErrorCode::none && type == ConfigType::group) e = settle_letter_topic(c, before, after);
    MetadataRecords of_tiers;
    if (e.code == ErrorCode::none) e = settle_tiers(c, type, resource.resource_name, after, of_tiers);
    typename Response::AlterConfigsResourceResponse a;
    a.error_code = static_cast<int16_t>(e.code);
    if (e.code == ErrorCode::none)
      a.error_message.reset();
    else
      a.error_message = e.message;
    a.resource_type = resource.resource_type;
    a.resource_name = resource.resource_name;
    d.response.responses.push_back(std::move(a));
    if (e.code != ErrorCode::none || r.validate_only) continue;
    add_difference(type, resource.resource_name, before, after, d.records);
    d.records.insert(d.records.end(), of_tiers.begin(), of_tiers.end());
  }
  return d;
}

}  // namespace

wire::ConfigRecord config_record(ConfigType type, const std::string& resource, const std::string& key,
                                 std::optional<std::string> value) {
  wire::ConfigRecord r;
  r.resource_type = static_cast<int8_t>(type);
  r.resource_name = resource;
  r.name = key;
  r.value = std::move(value);
  return r;
}

PartError validate_configs(const ControllerContext& c, ConfigType type, const std::string& resource,
                           ConfigMap& overrides) {
  if (type == ConfigType::topic) {
    const auto mark = overrides.find(kCopySetting);
    const std::string present = c.image.copy_mark(resource);
    if (mark == overrides.end() ? !present.empty() : present.empty() || mark->second != present)
      return {ErrorCode::invalid_config,
              "weir.copy is read-only: `weir mirror` and `weir restore` set and remove it. Leave it out."};
  }
  const Status s = c.options.configs.validate ? c.options.configs.validate(type, resource, overrides) : Status();
  if (!s) return {s.code(), s.error().detail.empty() ? s.error().message() : s.error().detail};
  return type == ConfigType::topic ? settle_entities(c.image, resource, overrides) : PartError{};
}

PartError check_own_topic(const std::string& topic, const ConfigMap& before, const ConfigMap& after) {
  const OwnTopic* own = find_own_topic(topic);
  if (!own) return {};
  const bool expires = own->kind == OwnTopic::Kind::log;
  const auto value = [](const ConfigMap& configs, const std::string& key) {
    const auto it = configs.find(key);
    return it == configs.end() ? std::nullopt : std::optional(it->second);
  };
  for (const std::string key : {"cleanup.policy", "retention.ms", "retention.bytes"}) {
    const auto wanted = value(after, key);
    const bool keeps = key == "cleanup.policy" ? wanted.value_or("delete") == own->cleanup_policy()
                                               : expires || wanted.value_or("-1") == "-1";
    if (keeps || wanted == value(before, key)) continue;
    return {ErrorCode::policy_violation,
            key + " of " + topic + " cannot be changed: the topic holds Weir's own state. Keep cleanup.policy=" +
                own->cleanup_policy() + (expires ? "." : ", and set no retention: Weir trims the topic itself.")};
  }
  const auto bytes_max = [&](const ConfigMap& configs) {
    return std::strtoll(value(configs, "max.message.bytes").value_or("1048588").c_str(), nullptr, 10);
  };
  if (bytes_max(after) < bytes_max(before))
    return {ErrorCode::policy_violation,
            "max.message.bytes of " + topic + " can only be raised: Weir has to be able to write its own state."};
  return {};
}

Result<ControllerDecision<wire::IncrementalAlterConfigsResponse>> decide(
    const ControllerContext& c, const wire::IncrementalAlterConfigsRequest& r) {
  return alter<wire::IncrementalAlterConfigsResponse>(
      c, r, [&](ConfigType type, const auto& resource, ConfigMap& overrides) {
        for (const auto& op : resource.configs)
          if (PartError e = change(c, type, op, overrides); e.code != ErrorCode::none) return e;
        return PartError{};
      });
}

Result<ControllerDecision<wire::AlterConfigsResponse>> decide(const ControllerContext& c,
                                                              const wire::AlterConfigsRequest& r) {
  return alter<wire::AlterConfigsResponse>(c, r, [&](ConfigType, const auto& resource, ConfigMap& overrides) {
    std::erase_if(overrides, [](const auto& set) { return set.first != kCopySetting; });
    for (const auto& config : resource.configs) {
      if (!config.value) return PartError{ErrorCode::invalid_request, "Null value not supported for : " + config.name};
      overrides[config.name] = *config.value;
    }
    return PartError{};
  });
}

}  // namespace weir::replication
