#include "broker/context/topic_settings.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/own_topics.h"
#include "base/config/listener_settings.h"
#include "base/config/relations.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/text/split.h"
#include "broker/context/name_pattern.h"
#include "broker/context/offset_reset.h"

namespace weir::broker {

using replication::ConfigMap;
using replication::ConfigType;
using replication::MetadataImage;

config::Layers layers_of_broker(const MetadataImage& image, const config::BrokerConfig& broker, BrokerId id) {
  config::Layers layers;
  layers.dynamic_broker = &image.config(ConfigType::broker, std::to_string(id));
  layers.dynamic_default = &image.config(ConfigType::broker, "");
  layers.file = &broker.set;
  return layers;
}

config::Layers layers_of_topic(const MetadataImage& image, const config::BrokerConfig& broker,
                               const std::string& topic) {
  config::Layers layers = layers_of_broker(image, broker, broker.node_id);
  layers.topic = &image.config(ConfigType::topic, topic);
  return layers;
}

config::Layers layers_of_group(const MetadataImage& image, const config::BrokerConfig& broker,
                               const std::string& group) {
  return {.topic = &image.config(ConfigType::group, group), .file = &broker.set};
}

log::FlushPolicy flush_policy(const config::TopicConfig& topic) {
  const bool limited = topic.flush_messages != INT64_MAX || topic.flush_ms != INT64_MAX;
  return topic.weir_flush == "os" && !limited ? log::FlushPolicy::os : log::FlushPolicy::ack;
}

namespace {

constexpr const char* kMoveRate = "weir.move.bytes.per.second";

/// Adds the replicas that move to this node to a list of throttled ones, if such moves are limited.
config::List with_arrivals(config::List throttled, const MetadataImage& image, const config::BrokerConfig& broker,
                           const std::string& name) {
  const replication::TopicImage* topic = image.topic(name);
  if (!topic || throttled == config::List{"*"} || broker_number(image, broker, kMoveRate) == INT64_MAX)
    return throttled;
  for (size_t p = 0; p < topic->partitions.size(); ++p)
    for (const BrokerId node : topic->partitions[p].adding_replicas) throttled.push_back(fmt::format("{}:{}", p, node));
  return throttled;
}

bool is_compacted(const config::TopicConfig& topic) { return std::ranges::count(topic.cleanup_policy, "compact") > 0; }

replication::TierSettings tier_settings(const config::TopicConfig& t, const config::BrokerConfig& broker,
                                        const std::string& topic) {
  constexpr int64_t kAsTotal = -2;
  return {.is_wanted = t.remote_storage_enable && !broker.weir_remote_storage.empty() && !is_compacted(t) &&
                       !is_internal_topic(topic),
          .copies = !t.remote_log_copy_disable,
          .local_ms = t.local_retention_ms == kAsTotal ? t.retention_ms : t.local_retention_ms,
          .local_bytes = t.local_retention_bytes == kAsTotal ? t.retention_bytes : t.local_retention_bytes,
          .delete_delay_ms = std::min(t.file_delete_delay_ms, config::kLongestMs)};
}

}  // namespace

replication::TopicSettings topic_settings(const MetadataImage& image, const config::BrokerConfig& broker,
                                          const std::string& topic) {
  config::TopicConfig t = config::make_topic_config(layers_of_topic(image, broker, topic));
  replication::TopicSettings s;
  s.min_insync_replicas = t.min_insync_replicas;
  s.unclean_leader_election = t.unclean_leader_election_enable;
  auto throttled = [&](const config::List& entries) {
    const auto parsed = replication::ThrottledReplicas::parse(entries, broker.node_id);
    return parsed ? *parsed : replication::ThrottledReplicas{};
  };
  s.leader_throttled = throttled(t.leader_replication_throttled_replicas);
  s.follower_throttled = throttled(with_arrivals(t.follower_replication_throttled_replicas, image, broker, topic));
  if (const auto codec = wire::parse_compression(t.compression_type == "uncompressed" ? "none" : t.compression_type))
    s.log.compression = *codec;
  s.log.compression_level = t.compression_type == "gzip" ? t.compression_gzip_level : t.compression_zstd_level;
  s.log.segment_bytes = static_cast<uint64_t>(t.segment_bytes);
  s.log.segment_ms = t.segment_ms;
  s.log.segment_jitter_ms = t.segment_jitter_ms;
  s.log.file_delete_delay_ms = t.file_delete_delay_ms;
  s.log.index_interval_bytes = static_cast<uint32_t>(t.index_interval_bytes);
  s.log.segment_index_bytes = static_cast<uint32_t>(t.segment_index_bytes);
  s.log.retention_ms = t.retention_ms;
  s.log.retention_bytes = t.retention_bytes;
  s.log.max_message_bytes = static_cast<uint32_t>(t.max_message_bytes);
  s.log.message_timestamp_type = t.message_timestamp_type == "LogAppendTime" ? log::TimestampType::log_append_time
                                                                             : log::TimestampType::create_time;
  s.log.message_timestamp_before_max_ms = t.message_timestamp_before_max_ms;
  s.log.message_timestamp_after_max_ms = t.message_timestamp_after_max_ms;
  auto has = [&](const char* policy) {
    return std::find(t.cleanup_policy.begin(), t.cleanup_policy.end(), policy) != t.cleanup_policy.end();
  };
  s.copy_mark = image.copy_mark(topic);
  // The controller refuses this policy for a state topic, but the metadata may have it from an earlier version.
  s.log.cleanup_delete = has("delete") && !is_state_topic(topic) && s.copy_mark.empty();
  // Only a node's file can still ask for the compaction of a topic with a tier.
  const replication::TopicImage* known = image.topic(topic);
  s.log.cleanup_compact = has("compact") && (!known || !image.tier({known->id, 0}));
  s.tier = tier_settings(t, broker, topic);
  if (s.tier.is_wanted) s.log.file_delete_delay_ms = 0;  // the objects get the delay
  s.log.min_cleanable_dirty_ratio = t.min_cleanable_dirty_ratio;
  const bool frozen = !s.copy_mark.empty() && !s.copy_mark.starts_with(kMirrorMark);
  s.log.min_compaction_lag_ms = frozen ? INT64_MAX : t.min_compaction_lag_ms;
  s.log.max_compaction_lag_ms = t.max_compaction_lag_ms;
  s.log.delete_retention_ms = std::min(t.delete_retention_ms, config::kLongestMs);  // it is added to times
  s.log.system = topic.starts_with("__");
  // Enough for alert rules to learn that the disk is full.
  if (topic == kMetricsTopic) s.log.system_bytes_max = static_cast<uint64_t>(broker.weir_free_bytes_floor) / 64;
  s.log.producer_id_expiration_ms = broker.producer_id_expiration_ms;
  s.log.flush = flush_policy(t);
  return s;
}

int64_t broker_number(const MetadataImage& image, const config::BrokerConfig& broker, const char* name) {
  const config::Layers layers = layers_of_broker(image, broker, broker.node_id);
  return std::stoll(config::effective_broker_value(*config::find_broker_key(name), layers).value);
}

replication::ThrottleRates throttle_rates(const MetadataImage& image, const config::BrokerConfig& broker) {
  // 0 stops the copying, as good as a byte per second does.
  const auto rate = [&](const char* name) { return std::max<int64_t>(broker_number(image, broker, name), 1); };
  return {rate("leader.replication.throttled.rate"),
          std::min(rate("follower.replication.throttled.rate"), rate(kMoveRate))};
}

namespace {

constexpr size_t kLoggedBytesMax = 300;

Error unknown_key(std::string what, const std::string& name, const std::optional<std::string>& near) {
  what.append(name);
  if (near) what.append("; did you mean ").append(*near).append("?");
  return {ErrorCode::invalid_config, "config", what};
}

Status check_topic_value(const std::string& name, const std::string& value) {
  const config::KeyInfo* key = config::find_topic_key(name);
  if (!key) return unknown_key("Unknown topic config name: ", name, config::nearest_topic_key(name));
  TRY(config::validate(*key, value));
  if (name.ends_with(".throttled.replicas")) TRY(replication::ThrottledReplicas::parse(split_list(value), 0));
  return {};
}

Status check_broker_value(const std::string& name, const std::string& value) {
  const config::KeyInfo* key = config::find_broker_key(name);
  if (!key && config::is_accepted_key(name))
    return Error(ErrorCode::invalid_config, "config", "The key has no effect here: " + name);
  if (const config::KeyInfo* of_topics = key ? nullptr : config::find_topic_key(name)) {
    // Kafka stores any name and ignores it. Whoever sets another value than the default means topics to get it.
    if (value == of_topics->default_text) return {};
    const std::string instead = *of_topics->synonym ? fmt::format("; the broker config is {}", of_topics->synonym) : "";
    return Error(ErrorCode::invalid_config, "config", fmt::format("{} is a topic config{}", name, instead));
  }
  if (!key && !config::listener_key(name))
    return unknown_key("Unknown broker config name: ", name, config::nearest_key(name));
  if (!key || key->mode == config::UpdateMode::read_only)
    return Error(
        ErrorCode::invalid_config, "config",
        "Cannot update these configs dynamically: " + name + "; set it in the properties file and restart the node");
  return config::validate(*key, value);
}

/// The broker's keys group.KIND.min.NAME and group.KIND.max.NAME bound a group's KIND.NAME.
Status check_group_value(const config::BrokerConfig& broker, const std::string& name, const std::string& value) {
  const config::KeyInfo* key = config::find_group_key(name);
  if (!key) return unknown_key("Unknown group config name: ", name, std::nullopt);
  TRY(config::validate(*key, value));
  if (name == "share.auto.offset.reset") TRY(OffsetReset::parse(value));
  for (const bool is_min : {true, false}) {
    std::string bound_name = "group." + std::string(name).insert(name.find('.'), is_min ? ".min" : ".max");
    if (bound_name == "group.streams.max.num.standby.replicas") bound_name = "group.streams.max.standby.replicas";
    const config::KeyInfo* bound_key = config::find_broker_key(bound_name);
    if (!bound_key) continue;
    const int64_t bound = std::stoll(config::effective_broker_value(*bound_key, {.file = &broker.set}).value);
    if (is_min ? std::stoll(value) >= bound : std::stoll(value) <= bound) continue;
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("{} must be {} than or equal to {}, which is {}", name, is_min ? "greater" : "less",
                             bound_name, bound));
  }
  return {};
}

/// The error codes are those of Kafka's ClientMetricsConfigs.
Status check_client_metrics_value(const std::string& name, const std::string& value) {
  constexpr std::string_view kMatched[] = {"client_instance_id",    "client_id",
                                           "client_software_name",  "client_software_version",
                                           "client_source_address", "client_source_port"};
  const config::KeyInfo* key = config::find_client_metrics_key(name);
  if (!key) return Error(ErrorCode::invalid_request, "config", "Unknown client metrics config name: " + name);
  if (Status s = config::validate(*key, value); !s)
    return Error(ErrorCode::invalid_request, "config", s.error().detail);
  if (name != "match") return {};
  std::set<std::string_view> seen;
  for (const std::string& item : split_list(value)) {
    const size_t equals = item.find('=');
    const auto known = std::ranges::find(kMatched, std::string_view(item).substr(0, equals));
    if (equals == std::string::npos || known == std::end(kMatched) || !seen.insert(*known).second ||
        !NamePattern::parse(item.substr(equals + 1)))
      return Error(ErrorCode::invalid_config, "config",
                   fmt::format("match: {} must be NAME=REGEX, where NAME appears only once and is one of {}", item,
                               fmt::join(kMatched, ", ")));
  }
  return {};
}

Status check_override(const config::BrokerConfig& broker, ConfigType type, const std::string& name,
                      const std::string& value) {
  if (type == ConfigType::topic) return check_topic_value(name, value);
  if (type == ConfigType::group) return check_group_value(broker, name, value);
  if (type == ConfigType::client_metrics) return check_client_metrics_value(name, value);
  return check_broker_value(name, value);
}

const config::KeyInfo* find_key_of(ConfigType type, const std::string& name) {
  if (type == ConfigType::topic) return config::find_topic_key(name);
  if (type == ConfigType::group) return config::find_group_key(name);
  return type == ConfigType::broker ? config::find_broker_key(name) : nullptr;
}

Status check_overrides(const config::BrokerConfig& broker, ConfigType type, ConfigMap& overrides) {
  for (auto& [name, value] : overrides) {
    if (const config::KeyInfo* key = find_key_of(type, name)) value = config::canonical(*key, value);
    TRY(check_override(broker, type, name, value));
  }
  if (type == ConfigType::topic) return config::check_topic_relations({.topic = &overrides, .file = &broker.set});
  if (type == ConfigType::group) return config::check_group_relations({.topic = &overrides, .file = &broker.set});
  if (type != ConfigType::broker) return {};
  const config::Layers layers{.dynamic_broker = &overrides, .file = &broker.set};
  TRY(config::check_default_retention(layers));
  return config::check_topic_relations(layers);
}

/// The response has no place for a warning, and other nodes may have other limits, so this goes to the log.
void warn_of_batch_limits(const config::BrokerConfig& broker, ConfigType type, const std::string& resource,
                          const ConfigMap& overrides) {
  const auto set = overrides.find(type == ConfigType::topic ? "max.message.bytes" : "message.max.bytes");
  if (set == overrides.end() || is_internal_topic(resource)) return;
  config::Warnings warnings;
  config::name_batch_limits(broker, set->first, std::stoll(set->second), warnings);
  for (const std::string& w : warnings) WEIR_WARN("{}: {}", type == ConfigType::topic ? resource : "brokers", w);
}

/// Without a store, the setting is taken with a warning: mirrored topics bring it along.
Status check_tiering(const config::BrokerConfig& broker, const std::string& name, const ConfigMap& overrides) {
  const config::TopicConfig topic = config::make_topic_config({.topic = &overrides, .file = &broker.set});
  if (!topic.remote_storage_enable) return {};
  if (broker.weir_remote_storage.empty()) {
    WEIR_WARN("{}: remote.storage.enable has no effect until weir.remote.storage is set on all nodes", name);
    return {};
  }
  if (!is_compacted(topic) && !is_internal_topic(name)) return {};
  return Error(ErrorCode::invalid_config, "config",
               "Compacted and internal topics cannot be tiered. Remove remote.storage.enable, or use "
               "cleanup.policy=delete for a topic of your own.");
}

void warn_of_no_effect(ConfigType type, const std::string& resource, const ConfigMap& overrides) {
  for (const auto& [name, value] : overrides) {
    const config::KeyInfo* key = find_key_of(type, name);
    if (const auto warning = key ? config::no_effect_warning(*key, value) : std::nullopt)
      WEIR_WARN("{}: {}", printable(resource.substr(0, kLoggedBytesMax)), *warning);
  }
}

}  // namespace

replication::ConfigRules config_rules(const config::BrokerConfig& broker) {
  replication::ConfigRules rules;
  rules.validate = [&broker](ConfigType type, const std::string& resource, ConfigMap& overrides) -> Status {
    Status s = check_overrides(broker, type, overrides);
    if (s && type == ConfigType::topic) s = check_tiering(broker, resource, overrides);
    if (s) warn_of_batch_limits(broker, type, resource, overrides);
    if (s) warn_of_no_effect(type, resource, overrides);
    // MirrorMaker continues after a refusal, and the topic then has the default settings.
    if (!s && type == ConfigType::topic)
      WEIR_WARN("{}: the requested settings are refused: {}", resource,
                printable(s.error().detail.substr(0, kLoggedBytesMax)));
    // Kafka's error for an invalid broker config is INVALID_REQUEST (KAFKA-13609).
    if (!s && type == ConfigType::broker) return Error(ErrorCode::invalid_request, "config", s.error().detail);
    return s;
  };
  rules.effective_topic = [&broker](const MetadataImage& image, const ConfigMap& overrides) {
    config::Layers layers = layers_of_broker(image, broker, broker.node_id);
    layers.topic = &overrides;
    std::vector<replication::EffectiveConfig> out;
    for (const config::KeyInfo& key : config::topic_keys()) {
      config::Effective e = config::effective_topic_value(key, layers);
      out.push_back({key.name, e.value, false, static_cast<int8_t>(e.source), false});
    }
    return out;
  };
  rules.topic_default = [&broker](const MetadataImage& image, const std::string& name) -> std::optional<std::string> {
    const config::KeyInfo* key = config::find_topic_key(name);
    if (!key) return std::nullopt;
    return config::effective_topic_value(*key, layers_of_broker(image, broker, broker.node_id)).value;
  };
  rules.is_list = [](ConfigType type, const std::string& name) {
    const config::KeyInfo* key = find_key_of(type, name);
    return key && key->type == config::ValueType::List;
  };
  return rules;
}

}  // namespace weir::broker
