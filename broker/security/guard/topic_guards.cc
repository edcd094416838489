#include "base/config/dead_letter_keys.h"
#include "broker/api/handlers/authorized_operations.h"
#include "broker/api/screen.h"
#include "broker/context/topic_creator.h"

/// The guards of the APIs for topics, their offsets and configs.
namespace weir::broker {
namespace {

template <class Topic>
void narrow_topic_operations(const auth::Rights& rights, std::vector<Topic>& topics) {
  for (Topic& topic : topics) {
    if (!topic.name || topic.error_code == wire_code(ErrorCode::topic_authorization_failed))
      topic.topic_authorized_operations = authorized_operations::kNotGiven;
    else
      authorized_operations::narrow(topic.topic_authorized_operations, rights, auth::ResourceType::topic, *topic.name);
  }
}

/// A user who names a dead-letter topic makes the nodes write to it.
template <class Resource>
Status require_for_group_configs(const Access& access, const Resource& asked) {
  TRY(access.rights.require(access.operation, auth::ResourceType::group, asked.resource_name));
  if constexpr (requires { asked.configs; }) {
    for (const auto& setting : asked.configs) {
      const std::string topic = setting.name == config::kLetterTopicKey ? setting.value.value_or("") : "";
      if (!topic.empty()) TRY(access.rights.require(auth::Operation::write, auth::ResourceType::topic, topic));
    }
  }
  return {};
}

template <class Request, class Response, class Result>
bool guard_configs(const Access& access, Request& body, Reply<Response>& reply, std::vector<Result> Response::*results,
                   screen::Place place) {
  screen::take_out(body.resources, reply, results, place, [&](const auto& asked) {
    const auto type = static_cast<replication::ConfigType>(asked.resource_type);
    const Status allowed = type == replication::ConfigType::topic ? access.require(asked.resource_name)
                           : type == replication::ConfigType::group
                               ? require_for_group_configs(access, asked)
                               : screen::require_on_cluster(access.rights, access.operation);
    return screen::unless(allowed, Result{.resource_type = asked.resource_type, .resource_name = asked.resource_name});
  });
  return screen::pass_rest(body.resources, reply);
}

using DeletionResult = wire::DeleteTopicsResponse::DeletableTopicResult;

/// Only a client that may describe the topic learns that it does not exist (KAFKA-12394).
std::optional<DeletionResult> refuse_deletion(const Access& access, const std::string& name) {
  Status allowed = require_for_topic(access.rights, access.operation, name);
  if (allowed && screen::may_on_cluster(access.rights, access.operation)) return std::nullopt;
  const Status visible = access.rights.require(auth::Operation::describe, access.resource, name);
  if (allowed) allowed = visible;
  if (!allowed && visible && access.request.image().topic(name) == nullptr)
    allowed = Error(ErrorCode::unknown_topic_or_partition, "request", "There is no such topic.");
  return screen::unless(allowed, DeletionResult{name});
}

std::optional<DeletionResult> refuse_deletion(const Access& access, const Uuid& id) {
  if (id.is_zero()) return std::nullopt;  // the controller refuses it
  const replication::TopicImage* topic = access.request.image().topic(id);
  if (topic == nullptr) return DeletionResult{std::nullopt, id, wire_code(ErrorCode::unknown_topic_id)};
  const Status allowed = require_for_topic(access.rights, access.operation, topic->name);
  if (allowed || screen::may_describe(access.rights, topic->name))
    return screen::unless(allowed, DeletionResult{topic->name, id});
  return DeletionResult{std::nullopt, id, wire_code(allowed.code())};
}

}  // namespace

WEIR_GUARD(ListOffsets) {
  screen::take_out_topics(access, access.operation, body.topics, reply, &wire::ListOffsetsResponse::topics,
                          screen::Place::last);
  return true;
}

WEIR_GUARD(OffsetForLeaderEpoch) {
  if (screen::may_on_cluster(access.rights, auth::Operation::cluster_action)) return true;
  screen::take_out_topics(access, access.operation, body.topics, reply, &wire::OffsetForLeaderEpochResponse::topics,
                          screen::Place::last);
  return true;
}

WEIR_GUARD(DeleteRecords) {
  screen::take_out_topics(access, access.operation, body.topics, reply, &wire::DeleteRecordsResponse::topics,
                          screen::Place::last);
  return true;
}

WEIR_GUARD(DescribeProducers) {
  screen::take_out_topics(access, access.operation, body.topics, reply, &wire::DescribeProducersResponse::topics,
                          screen::Place::as_asked);
  return true;
}

/// The handler checks the right to create a topic, when it finds that the topic is missing.
WEIR_GUARD(Metadata) {
  using Response = wire::MetadataResponse;
  using Topic = Response::MetadataResponseTopic;
  const int16_t version = access.request.version();
  const bool all = !body.topics || (version == 0 && body.topics->empty());
  if (!all) {
    screen::take_out(*body.topics, reply, &Response::topics, screen::Place::last, [&](const auto& asked) {
      const bool by_id = !asked.topic_id.is_zero();
      const struct {
        std::string name;
        Uuid topic_id;
      } named{by_id ? "" : asked.name.value_or(""), asked.topic_id};
      const ErrorCode code = screen::judge_topic(access, access.operation, named, by_id);
      if (code == ErrorCode::none) return std::optional<Topic>();
      return std::optional(
          Topic{wire_code(code), by_id && version >= 12 ? std::nullopt : std::optional(named.name), asked.topic_id});
    });
  }
  const bool none = !all && body.topics->empty();  // which version 0 takes for all
  screen::amend(reply, [rights = access.rights, all, none](Response& response) {
    if (all || none)
      std::erase_if(response.topics, [&](const Topic& t) { return none || !screen::may_describe(rights, *t.name); });
    narrow_topic_operations(rights, response.topics);
    authorized_operations::narrow(response.cluster_authorized_operations, rights, auth::ResourceType::cluster,
                                  auth::kCluster);
  });
  return true;
}

/// The handler gets a list of what may be described, so that the cursor of its response names nothing else.
WEIR_GUARD(DescribeTopicPartitions) {
  using Response = wire::DescribeTopicPartitionsResponse;
  using Topic = wire::DescribeTopicPartitionsRequest::TopicRequest;
  const std::string from = body.cursor ? body.cursor->topic_name : "";
  const auto has_cursor_topic = [&] { return std::ranges::count(body.topics, from, &Topic::name) > 0; };
  if (body.cursor && (body.cursor->partition_index < 0 || (!body.topics.empty() && !has_cursor_topic()))) {
    Response invalid;
    for (const Topic& topic : body.topics)
      invalid.topics.push_back({wire_code(ErrorCode::invalid_request), topic.name});
    return screen::respond(reply, std::move(invalid));
  }
  if (body.topics.empty()) {
    constexpr size_t kMoreThanAResponse = 2002;  // each topic has a partition, but the cursor may be past the first's
    const auto& all = access.request.image().topics;
    for (auto at = all.lower_bound(from); at != all.end() && body.topics.size() < kMoreThanAResponse; ++at)
      if (screen::may_describe(access.rights, at->first)) body.topics.push_back({at->first});
  } else {
    std::erase_if(body.topics, [&](const Topic& topic) { return topic.name < from; });
    screen::take_out(body.topics, reply, &Response::topics, screen::Place::last, [&](const Topic& topic) {
      return screen::unless(access.require(topic.name), Response::DescribeTopicPartitionsResponseTopic{0, topic.name});
    });
  }
  if (!has_cursor_topic()) body.cursor.reset();
  screen::amend(reply, [rights = access.rights](Response& r) { narrow_topic_operations(rights, r.topics); });
  return screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(CreateTopics) {
  using Response = wire::CreateTopicsResponse;
  screen::take_out(body.topics, reply, &Response::topics, screen::Place::last, [&](const auto& topic) {
    return screen::unless(require_for_topic(access.rights, access.operation, topic.name),
                          Response::CreatableTopicResult{topic.name});
  });
  screen::amend(reply, [rights = access.rights](Response& response) {
    for (auto& topic : response.topics) {
      if (topic.error_message) screen::hide_collision(rights, *topic.error_message);
      if (topic.error_code != 0 || rights.may(auth::Operation::describe_configs, auth::ResourceType::topic, topic.name))
        continue;
      topic.topic_config_error_code = wire_code(ErrorCode::topic_authorization_failed);
      topic.num_partitions = topic.replication_factor = -1;
      topic.configs.emplace();
    }
  });
  return screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(DeleteTopics) {
  const auto results = &wire::DeleteTopicsResponse::responses;
  screen::take_out(body.topic_names, reply, results, screen::Place::as_asked,
                   [&](const std::string& name) { return refuse_deletion(access, name); });
  screen::take_out(body.topics, reply, results, screen::Place::as_asked, [&](const auto& topic) {
    return topic.name ? refuse_deletion(access, *topic.name) : refuse_deletion(access, topic.topic_id);
  });
  return !body.topic_names.empty() || screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(CreatePartitions) {
  using Response = wire::CreatePartitionsResponse;
  screen::take_out(body.topics, reply, &Response::results, screen::Place::first, [&](const auto& topic) {
    return screen::unless(access.require(topic.name), Response::CreatePartitionsTopicResult{topic.name});
  });
  return screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(DescribeConfigs) {
  return guard_configs(access, body, reply, &wire::DescribeConfigsResponse::results, screen::Place::last);
}
WEIR_GUARD(AlterConfigs) {
  return guard_configs(access, body, reply, &wire::AlterConfigsResponse::responses, screen::Place::as_asked);
}
WEIR_GUARD(IncrementalAlterConfigs) {
  return guard_configs(access, body, reply, &wire::IncrementalAlterConfigsResponse::responses, screen::Place::as_asked);
}

}  // namespace weir::broker
