#include <array>
#include <charconv>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/own_topics.h"
#include "base/config/config.h"
#include "base/text/shortened.h"
#include "base/wire/messages/describe_cluster.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/manage/quantities.h"

namespace weir::copy {
namespace {

constexpr const char *kMinIsrKey = "min.insync.replicas", *kTimeLimitKey = "message.timestamp.difference.max.ms";
constexpr const char *kTieredKey = "remote.storage.enable", *kNoUploadsKey = "remote.log.copy.disable";

/// The other defaults tune a cluster's machines, so each cluster keeps its own.
bool decides_on_records(std::string_view key) {
  constexpr std::array kPrefixes{
      "cleanup.",           "compression.type", "delete.retention.", "max.compaction.", "max.message.", "min.",
      "message.timestamp.", "retention.",       "segment.bytes",     "segment.ms",      "unclean."};
  return std::ranges::any_of(kPrefixes, [&](const char* prefix) { return key.starts_with(prefix); });
}

bool is_throttle(const std::string& key) { return key.ends_with(".replication.throttled.replicas"); }

std::optional<int64_t> setting_number(const manage::SettingValues& values, const std::string& key) {
  const auto found = values.find(key);
  if (found == values.end()) return std::nullopt;
  int64_t number = 0;
  const char* end = found->second.data() + found->second.size();
  const auto read = std::from_chars(found->second.data(), end, number);
  return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

/// Before Kafka 4.0, one setting limits timestamps in both directions, unless a newer one does (KIP-937).
void translate_time_limit(manage::SettingValues& values) {
  const auto both = values.extract(kTimeLimitKey);
  for (const char* key : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"})
    if (both && setting_number(values, key).value_or(INT64_MAX) == INT64_MAX) values[key] = both.mapped();
}

bool is_tier_setting(std::string_view key) { return key.starts_with("remote.") || key.starts_with("local.retention."); }

bool is_true_in(const manage::SettingValues& values, const std::string& key) {
  return values.contains(key) && values.at(key) == "true";
}

/// Removes what would get a tiered topic refused, or keep its copy from tiering. Returns the reason, if it has.
std::optional<std::string> adapt_tiering(const std::string& name, manage::SettingValues& values) {
  if (!is_true_in(values, kTieredKey)) return std::nullopt;
  // Up to release 0.5.0, any topic could have the setting.
  const auto policy = values.find("cleanup.policy");
  if (is_internal_topic(name) || (policy != values.end() && policy->second.find("compact") != std::string::npos)) {
    values.erase(kTieredKey);
    return fmt::format("{} is left out, because compacted and internal topics cannot be tiered", kTieredKey);
  }
  if (!is_true_in(values, kNoUploadsKey)) return std::nullopt;
  values.erase(kNoUploadsKey);
  return fmt::format("{} is left out, because the whole tier would stay on the disks here", kNoUploadsKey);
}

}  // namespace

Result<Topics> list_topics(client::Client& client, const TopicPattern& pattern) {
  return client.retry([&]() -> Result<Topics> {
    TRY_ASSIGN(const auto metadata, client.metadata(std::nullopt));
    Topics out;
    for (const client::TopicMetadata& topic : metadata.topics) {
      if (!topic.name || topic.is_internal || !pattern.matches(*topic.name)) continue;
      TRY(client::answered(topic.error_code, "the list of topics"));
      if (topic.partitions.empty()) continue;
      // A partition has more replicas while it moves.
      size_t replicas = INT16_MAX;
      for (const auto& partition : topic.partitions) replicas = std::min(replicas, partition.replica_nodes.size());
      out[*topic.name] = {topic.topic_id, static_cast<int32_t>(topic.partitions.size()),
                          static_cast<int32_t>(replicas)};
    }
    return out;
  });
}

Status read_settings(client::Client& client, Topics& topics, Notes& notes) {
  const auto take = [&](const std::string& name, DescribedSettings settings) {
    Topic& topic = topics.at(name);
    if (const auto mark = settings.own.extract(kCopySetting)) topic.mark = mark.mapped();
    std::erase_if(settings.inherited, [](const auto& entry) { return !decides_on_records(entry.first); });
    topic.settings = std::move(settings.own);
    topic.inherited = std::move(settings.inherited);
  };
  TRY_ASSIGN(const Failures failures, describe_many(client, manage::Resource::topic, names_in(topics), take));
  for (const auto& [name, error] : failures) {
    topics.erase(name);
    const char* text = auth::is_denial(error.code) ? "its settings cannot be read; allow DescribeConfigs on it"
                                                   : "its settings cannot be read";
    notes.push_back(Note{Note::Level::blocks, "topic", name, text}.because(error));
  }
  return {};
}

Result<Topics> read_topics(client::Client& client, const TopicPattern& pattern, Notes& notes) {
  TRY_ASSIGN(Topics topics, list_topics(client, pattern));
  TRY(read_settings(client, topics, notes));
  return topics;
}

Result<manage::SettingValues> read_node_settings(client::Client& client) {
  return client.retry([&]() -> Result<manage::SettingValues> {
    TRY(client.metadata(std::vector<std::string>()));
    if (client.brokers().empty()) return ErrorCode::leader_not_available;
    const std::string node = std::to_string(client.brokers().begin()->first);
    TRY_ASSIGN(const auto settings, manage::describe_settings(client, manage::Resource::broker, node));
    manage::SettingValues out;
    for (const manage::Setting& setting : settings)
      if (setting.source != "default") out[setting.name] = setting.value.value_or("");
    return out;
  });
}

Destination destination_with(const manage::SettingValues& node_settings) {
  Destination out;
  out.default_replication_factor = static_cast<int32_t>(
      setting_number(node_settings, "default.replication.factor").value_or(1));
  const config::Values file(node_settings.begin(), node_settings.end());
  for (const config::KeyInfo& key : config::topic_keys())
    out.defaults[key.name] = config::effective_topic_value(key, {.file = &file}).value;
  return out;
}

Result<Destination> read_destination(client::Client& client) {
  const auto settings = read_node_settings(client);
  if (!settings && !auth::is_denial(settings.code())) return settings.error();
  Destination out = settings ? destination_with(*settings) : Destination();
  TRY(client.retry([&]() -> Status {
    using Request = wire::DescribeClusterRequest;
    out.nodes = static_cast<int32_t>(client.brokers().size());
    TRY_ASSIGN(client::Connection * node, client.any());
    if (!node->has_api(Request::kApiKey, 2)) return {};
    TRY_ASSIGN(const auto cluster,
               (node->call<Request, wire::DescribeClusterResponse>({.include_fenced_brokers = true})));
    out.nodes = static_cast<int32_t>(cluster.brokers.size());
    return client::answered(cluster.error_code, "the list of nodes");
  }));
  return out;
}

manage::SettingValues adapt_settings(manage::Resource type, const std::string& name,
                                     const manage::SettingValues& values, Notes& notes) {
  const bool of_topic = type == manage::Resource::topic;
  const auto note = [&](std::string text) {
    notes.push_back({Note::Level::differs, of_topic ? "topic" : "group", name, std::move(text)});
  };
  manage::SettingValues out;
  for (const auto& [key, value] : values) {
    const config::KeyInfo* info = of_topic ? config::find_topic_key(key) : config::find_group_key(key);
    if (!info) {
      note(fmt::format("{} is left out, because Weir has no such setting", shortened(key, 200)));
    } else if (is_throttle(key)) {
      if (!value.empty()) note(key + " is left out, because it is about the nodes of the source");
    } else if (const Status valid = config::validate(*info, value)) {
      out[key] = config::canonical(*info, value);
      if (auto warning = config::no_effect_warning(*info, value)) note(std::move(*warning));
    } else if (const auto number = setting_number(values, key);
               number && info->check.kind == config::Check::Kind::range && *number < info->check.low) {
      out[key] = std::to_string(info->check.low);
      note(fmt::format("{} becomes {} instead of {}, which is too low for Weir", key, out[key], *number));
    } else {
      note(fmt::format("{} is left out: {}", key, shortened(valid.error().detail, 300)));
    }
  }
  return out;
}

Topic adapt_topic(const std::string& name, const Topic& original, const Destination& destination, Notes& notes) {
  const auto note = [&](std::string text) { notes.push_back({Note::Level::differs, "topic", name, std::move(text)}); };
  Topic out{original.id, original.partitions,
            std::max(original.replication_factor, destination.default_replication_factor)};
  if (destination.nodes > 0) out.replication_factor = std::min(out.replication_factor, destination.nodes);
  if (out.replication_factor != original.replication_factor) {
    note(fmt::format("the replication factor becomes {} instead of {}, which is this cluster's {}",
                     out.replication_factor, original.replication_factor,
                     out.replication_factor < original.replication_factor ? "number of nodes" : "default"));
  }

  manage::SettingValues effective = original.settings;
  effective.insert(original.inherited.begin(), original.inherited.end());
  translate_time_limit(effective);
  if (auto reason = adapt_tiering(name, effective)) note(std::move(*reason));
  const auto min_isr = setting_number(effective, kMinIsrKey);
  std::vector<std::string> pinned;
  for (const auto& [key, value] : adapt_settings(manage::Resource::topic, name, effective, notes)) {
    if (!original.settings.contains(key)) {
      const auto usual = destination.defaults.find(key);
      if (usual != destination.defaults.end() && usual->second == value) continue;
      // Where the replicas are this cluster's choice, so is the number that must be in sync.
      if (key == kMinIsrKey && out.replication_factor > original.replication_factor &&
          min_isr < setting_number(destination.defaults, key))
        continue;
      pinned.push_back(key + "=" + value);
    }
    out.settings[key] = value;
  }
  if (!pinned.empty())
    note(fmt::format("these defaults of the source become settings of the topic: {}", fmt::join(pinned, ", ")));
  if (out.replication_factor < original.replication_factor && min_isr > 1 && min_isr >= out.replication_factor) {
    note(fmt::format("with {}={} and {}, a write needs every replica", kMinIsrKey, *min_isr,
                     manage::count_text(out.replication_factor, "replica")));
  }
  return out;
}

Status apply_settings(client::Client& client, const Topics& current, const Topics& wanted, Notes& notes) {
  std::map<std::string, manage::SettingsEdit> edits;
  for (const auto& [name, topic] : current) {
    const auto found = wanted.find(name);
    if (found == wanted.end()) continue;
    // Turning a tier off would delete records that the original still has.
    const bool keeps_tier = is_true_in(topic.settings, kTieredKey) && !is_true_in(found->second.settings, kTieredKey);
    const auto follows = [&](const std::string& key) { return !keeps_tier || !is_tier_setting(key); };
    for (const auto& [key, value] : found->second.settings)
      if ((!topic.settings.contains(key) || topic.settings.at(key) != value) && follows(key))
        edits[name].set[key] = value;
    for (const auto& [key, value] : topic.settings)
      if (!found->second.settings.contains(key) && !is_throttle(key) && follows(key)) edits[name].unset.push_back(key);
  }
  TRY_ASSIGN(const Failures failures, alter_many(client, manage::Resource::topic, edits));
  for (const auto& [name, error] : failures)
    notes.push_back(Note{Note::Level::blocks, "topic", name, "its settings cannot be copied"}.because(error));
  return {};
}

}  // namespace weir::copy
