#include "broker/services/events/history_guard.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/util/diag.h"
#include "base/util/entity_setting.h"
#include "base/util/murmur2.h"
#include "base/util/own_topics.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "broker/context/topic_settings.h"
#include "replication/metadata/weir_version.h"

namespace weir::broker {
namespace {

constexpr Duration kMarkTimeout = std::chrono::seconds(10);

Histories histories_in(const replication::MetadataImage& image, const std::string& topic) {
  return histories_of(image.config(replication::ConfigType::topic, topic));
}

config::TopicConfig settings_in_effect(const Services& node, const std::string& topic) {
  return config::make_topic_config(layers_of_topic(node.image(), node.config, topic));
}

Error compacted_entities(const std::string& topic) {
  return {ErrorCode::offset_out_of_range, "events",
          fmt::format("{} is compacted, so it keeps only the newest event of each entity. Use a topic with "
                      "cleanup.policy=delete. {}",
                      topic, accept_partial_histories(topic))};
}

Error stray_events(const std::string& topic, PartitionId found, PartitionId own) {
  return {ErrorCode::offset_out_of_range, "events",
          fmt::format("the entity belongs in partition {} of {}, but it has events in partition {}. Either partitions "
                      "were added, or a producer does not hash keys as Java's does; librdkafka needs "
                      "partitioner=murmur2_random. Copy the events to a new topic. {}",
                      own, topic, found, accept_partial_histories(topic))};
}

/// Collects the verdicts on several partitions. The first error ends the wait.
struct PartitionVerdicts {
  HistoryGuard::Done done;
  size_t open = 1;

  void take(const Status& verdict) {
    CHECK(open > 0, "a verdict that nobody asked for");
    --open;
    if (done && (!verdict || open == 0)) std::exchange(done, nullptr)(verdict);
  }
};

}  // namespace

void HistoryGuard::admit(const Access& access, const Done& done) {
  const wire::WeirEventsRequest probe{.topic = access.topic, .key = access.key};
  const replication::TopicImage* topic = node_.image().topic(access.topic);
  if (!topic || topic->partitions.empty()) {
    // The client waits for a topic that another node has just created.
    return client_.call(probe, [this, access, done](const Result<wire::WeirEventsResponse>& found) {
      found ? admit(access, done) : done(found.error());
    });
  }
  // The leader refuses an internal topic.
  if (is_internal_topic(access.topic) || histories_in(node_.image(), access.topic) == Histories::partial)
    return done({});
  const bool is_marked = histories_in(node_.image(), access.topic) == Histories::whole;
  if (!is_marked && std::ranges::contains(settings_in_effect(node_, access.topic).cleanup_policy, "compact"))
    return done(compacted_entities(access.topic));

  const bool marks = needs_mark(access);
  const auto verdicts = std::make_shared<PartitionVerdicts>([this, access, done, marks](const Status& verdict) {
    if (!verdict || !marks) return done(verdict);
    mark(access, done);
  });
  const auto count = static_cast<PartitionId>(topic->partitions.size());
  const auto own = static_cast<PartitionId>(weir::partition_of_key(as_bytes(access.key), topic->partitions.size()));
  for (PartitionId partition = 0; partition < count; ++partition) {
    if (partition == own && !marks) continue;  // the request itself will find out
    const auto judge = [verdicts, name = access.topic, partition, own](const Result<wire::WeirEventsResponse>& found) {
      if (!found) return verdicts->take(found.error());
      const bool is_stray = partition != own && found->version >= 0;
      verdicts->take(is_stray ? stray_events(name, partition, own) : Status());
    };
    ++verdicts->open;
    client_.call(probe, judge, partition);
  }
  verdicts->take({});
}

bool HistoryGuard::needs_mark(const Access& access) const {
  const replication::MetadataImage& image = node_.image();
  return access.appends && histories_in(image, access.topic) == Histories::undecided &&
         image.copy_mark(access.topic).empty() && replication::finalized_level(image) >= kLevel0_7;
}

void HistoryGuard::mark(const Access& access, const Done& done) {
  // Write alone must not make a topic grow for ever.
  const config::TopicConfig settings = settings_in_effect(node_, access.topic);
  if (settings.retention_ms >= 0 || settings.retention_bytes >= 0) {
    const Status allowed = access.rights.require(auth::Operation::alter_configs, auth::ResourceType::topic,
                                                 access.topic);
    if (!allowed) {
      Error denial = allowed.error();
      denial.detail += fmt::format(
          ". The events of {0} would expire. Ask an administrator to run `weir topic alter "
          "{0} -c weir.entities=whole`",
          access.topic);
      return done(denial);
    }
  }
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(replication::ConfigType::topic), access.topic});
  request.resources[0].configs.push_back({.name = kEntitiesSetting, .value = "whole"});
  const auto is_decided = [topic = access.topic](const replication::MetadataImage& image) {
    return histories_in(image, topic) != Histories::undecided;
  };
  // Partitions may have been added meanwhile, so the request starts again.
  const auto on_image = [this, access, done](bool decided) {
    decided ? admit(access, done) : done(ErrorCode::request_timed_out);
  };
  const auto on_response = [this, topic = access.topic, done, is_decided,
                            on_image](const Result<wire::IncrementalAlterConfigsResponse>& response) {
    if (!response) return done(response.error());
    const auto& result = response->responses.at(0);
    if (result.error_code != 0)
      return done(Error(static_cast<ErrorCode>(result.error_code), "events", result.error_message.value_or("")));
    WEIR_INFO("{} holds entities, so it keeps all its records from now on (weir.entities=whole)", topic);
    node_.metadata_waiter.wait(node_.replicas.image(), is_decided, kMarkTimeout, lifetime_.guard(on_image));
  };
  node_.quorum.call(request, 1, kMarkTimeout, lifetime_.guard(on_response));
}

}  // namespace weir::broker
