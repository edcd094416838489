#include "broker/services/events/history_guard.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/cluster/entity_setting.h"
#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "base/util/gather.h"
#include "base/util/murmur2.h"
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

Error stray_events(const std::string& topic, size_t found, size_t own) {
  return {ErrorCode::offset_out_of_range, "events",
          fmt::format("the entity belongs in partition {} of {}, but it has events in partition {}. Either partitions "
                      "were added, or a producer does not hash keys as Java's does; librdkafka needs "
                      "partitioner=murmur2_random. To copy all events to a new topic, run `weir consume {} -e --json "
                      "--order oldest | weir produce NEW --json --repartition`. {}",
                      own, topic, found, topic, accept_partial_histories(topic))};
}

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
  const size_t count = topic->partitions.size();
  const size_t own = weir::partition_of_key(as_bytes(access.key), count);
  const auto ask = [&](size_t partition, const auto& answered) {
    // In its own partition, the request itself will find out.
    if (partition == own && !marks) return answered(wire::WeirEventsResponse());
    client_.call(probe, answered, static_cast<PartitionId>(partition));
  };
  const auto judge = [this, access, done, marks, own](const Result<std::vector<wire::WeirEventsResponse>>& found) {
    if (!found) return done(found.error());
    for (size_t partition = 0; partition < found->size(); ++partition)
      if (partition != own && (*found)[partition].version >= 0) return done(stray_events(access.topic, partition, own));
    marks ? mark_if_allowed(access, found->size(), done) : done({});
  };
  gather<wire::WeirEventsResponse>(count, ask, judge);
}

void HistoryGuard::stop() {
  lifetime_.end();
  if (partitions_) partitions_->close();
}

bool HistoryGuard::needs_mark(const Access& access) const {
  const replication::MetadataImage& image = node_.image();
  return access.appends && histories_in(image, access.topic) == Histories::undecided &&
         image.copy_mark(access.topic).empty() && replication::finalized_level(image) >= kLevel0_7;
}

/// The first writer decides what an empty topic is for. But Write alone must not make a topic in use grow for ever.
void HistoryGuard::mark_if_allowed(const Access& access, size_t partition_count, const Done& done) {
  const config::TopicConfig settings = settings_in_effect(node_, access.topic);
  const bool expires = settings.retention_ms >= 0 || settings.retention_bytes >= 0;
  if (!expires || access.rights.may(auth::Operation::alter_configs, auth::ResourceType::topic, access.topic))
    return mark(access, done);
  if (!partitions_) partitions_ = node_.open_partitions();
  const auto ask = [&](size_t partition, const auto& answered) {
    partitions_->bounds({access.topic, static_cast<PartitionId>(partition)}, -1, answered);
  };
  const auto judge = [this, access, done](const Result<std::vector<service::Bounds>>& bounds) {
    if (!bounds) return done(bounds.error());
    const bool is_empty = std::ranges::all_of(*bounds, [](const auto& of) { return of.high_watermark == 0; });
    // Another request may have marked the topic, and appended to it.
    if (!needs_mark(access)) return admit(access, done);
    if (is_empty) return mark(access, done);
    done(
        Error(ErrorCode::topic_authorization_failed, "events",
              fmt::format("the events of {0} would expire, and changing that needs AlterConfigs, because the topic has "
                          "records. Ask an administrator to run `weir topic alter {0} -c weir.entities=whole`",
                          access.topic)));
  };
  gather<service::Bounds>(partition_count, ask, judge);
}

void HistoryGuard::mark(const Access& access, const Done& done) {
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
