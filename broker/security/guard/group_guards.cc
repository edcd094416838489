#include <map>

#include "broker/api/handlers/authorized_operations.h"
#include "broker/api/screen.h"

/// The guards of the APIs for groups and their offsets.
namespace weir::broker {
namespace {

using TopicNames = std::vector<std::string>;

template <class Subtopology>
void add_topology_topics(const std::vector<Subtopology>& subtopologies, TopicNames& names) {
  for (const Subtopology& s : subtopologies) {
    for (const auto* list : {&s.source_topics, &s.repartition_sink_topics})
      names.insert(names.end(), list->begin(), list->end());
    for (const auto* list : {&s.repartition_source_topics, &s.state_changelog_topics})
      for (const wire::StreamsTopicInfo& topic : *list) names.push_back(topic.name);
  }
}

/// The topics that the description of a group shows to exist. Those of a classic group are opaque bytes.
template <class Group>
TopicNames topics_of_described(const Group& group) {
  TopicNames names;
  const auto add = [&](const auto& assignment) {
    for (const auto& topic : assignment.topic_partitions) names.push_back(topic.topic_name);
  };
  if constexpr (requires { group.topology; }) {
    if (group.topology && group.topology->subtopologies) add_topology_topics(*group.topology->subtopologies, names);
  } else {
    for (const auto& member : group.members) {
      if constexpr (requires { member.assignment; }) add(member.assignment);
      if constexpr (requires { member.target_assignment; }) add(member.target_assignment);
    }
  }
  return names;
}

template <class Response>
bool guard_group_descriptions(const Access& access, std::vector<std::string>& ids, Reply<Response>& reply) {
  using Group = typename Response::DescribedGroup;
  screen::take_out(ids, reply, &Response::groups, screen::Place::first,
                   [&](const std::string& id) { return screen::unless(access.require(id), Group{.group_id = id}); });
  screen::amend(reply, [rights = access.rights](Response& response) {
    for (Group& group : response.groups) {
      authorized_operations::narrow(group.authorized_operations, rights, auth::ResourceType::group, group.group_id);
      const auto visible = [&](const std::string& topic) { return screen::may_describe(rights, topic); };
      if (std::ranges::all_of(topics_of_described(group), visible)) continue;
      group = screen::with_error(Group{.group_id = group.group_id},
                                 {ErrorCode::topic_authorization_failed, "authorizer",
                                  "The group uses topics on which " + rights.who().principal + " lacks Describe."});
    }
  });
  return true;
}

/// A regular expression is checked whenever it is matched (ConsumerGroup::subscribed_topics).
template <class Response>
bool guard_group_heartbeat(const Access& access, const std::string& group, const std::optional<TopicNames>& topics,
                           Reply<Response>& reply) {
  Status allowed = access.require(group);
  for (size_t i = 0; allowed && topics && i < topics->size(); ++i)
    allowed = access.rights.require(auth::Operation::describe, auth::ResourceType::topic, (*topics)[i]);
  return screen::pass(allowed, reply);
}

/// For requests that ask for the offsets of several groups, each for a list of topics or for all of them.
template <class Request, class Response>
bool guard_offsets_of_groups(const Access& access, Request& body, Reply<Response>& reply, bool by_id) {
  using Group = typename decltype(Response::groups)::value_type;
  using Topic = typename decltype(Group::topics)::value_type;
  screen::take_out(body.groups, reply, &Response::groups, screen::Place::as_asked, [&](const auto& group) {
    return screen::unless(access.require(group.group_id), Group{.group_id = group.group_id});
  });
  std::map<std::string, std::optional<screen::Taken<Topic>>> taken;  // as in the handler, a group's first entry counts
  for (auto& group : body.groups) {
    std::optional<screen::Taken<Topic>> denied;
    if (group.topics)
      denied.emplace(*group.topics, screen::topic_refusal<Topic>(access, auth::Operation::describe, by_id));
    taken.emplace(group.group_id, std::move(denied));
  }
  screen::amend(reply, [rights = access.rights, taken = std::move(taken)](Response& response) {
    for (Group& group : response.groups) {
      const auto& denied = taken.at(group.group_id);
      if (!denied) screen::hide_topics(rights, group.topics);
      if (denied && group.error_code == 0) denied->put_back(group.topics, screen::Place::last);
    }
  });
  return true;
}

}  // namespace

WEIR_GUARD(FindCoordinator) {
  using Response = wire::FindCoordinatorResponse;
  const auto require = [&](const std::string& key) -> Status {
    constexpr int8_t kGroup = 0, kTransaction = 1, kShare = 2;
    if (body.key_type == kGroup) return access.require(key);
    if (body.key_type == kTransaction)
      return access.rights.require(access.operation, auth::ResourceType::transactional_id, key);
    if (body.key_type != kShare || access.request.version() < 6) return {};  // the handler refuses it
    return screen::require_on_cluster(access.rights, auth::Operation::cluster_action);
  };
  if (access.request.version() < 4) return screen::pass(require(body.key), reply, {.node_id = kNoBroker, .port = -1});
  screen::take_out(body.coordinator_keys, reply, &Response::coordinators, screen::Place::as_asked,
                   [&](const std::string& key) {
                     return screen::unless(require(key), Response::Coordinator{key, kNoBroker, "", -1});
                   });
  return screen::pass_rest(body.coordinator_keys, reply);
}

// --- members

WEIR_GUARD(JoinGroup) {
  wire::JoinGroupResponse refused;
  if (access.request.version() >= 7) refused.protocol_name.reset();
  return screen::pass(access.require(body.group_id), reply, std::move(refused));
}
WEIR_GUARD(SyncGroup) { return screen::pass(access.require(body.group_id), reply); }
WEIR_GUARD(Heartbeat) { return screen::pass(access.require(body.group_id), reply); }
WEIR_GUARD(LeaveGroup) { return screen::pass(access.require(body.group_id), reply); }

WEIR_GUARD(ConsumerGroupHeartbeat) {
  return guard_group_heartbeat(access, body.group_id, body.subscribed_topic_names, reply);
}
WEIR_GUARD(ShareGroupHeartbeat) {
  return guard_group_heartbeat(access, body.group_id, body.subscribed_topic_names, reply);
}
/// The coordinator checks the right to create the topology's internal topics, when it finds that they are missing.
WEIR_GUARD(StreamsGroupHeartbeat) {
  TopicNames topics;
  if (body.topology) add_topology_topics(body.topology->subtopologies, topics);
  screen::amend(reply, [rights = access.rights](wire::StreamsGroupHeartbeatResponse& response) {
    if (!response.status) return;
    for (auto& status : *response.status) screen::hide_collision(rights, status.status_detail);
  });
  return guard_group_heartbeat(access, body.group_id, std::move(topics), reply);
}

/// A session remembers partitions, so the handler checks Read on each as it uses it.
WEIR_GUARD(ShareFetch) { return screen::pass(access.require(body.group_id.value_or("")), reply); }
WEIR_GUARD(ShareAcknowledge) { return screen::pass(access.require(body.group_id.value_or("")), reply); }

// --- offsets

WEIR_GUARD(OffsetCommit) {
  if (const Status allowed = access.require(body.group_id); !allowed) {
    wire::OffsetCommitResponse refused;
    screen::fail_topics(refused.topics, body.topics, allowed.code());
    return screen::respond(reply, std::move(refused));
  }
  screen::take_out_topics(access, auth::Operation::read, body.topics, reply, &wire::OffsetCommitResponse::topics,
                          screen::Place::first, access.request.version() >= 10);
  return screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(OffsetFetch) {
  using Response = wire::OffsetFetchResponse;
  const int16_t version = access.request.version();
  if (version >= 8) return guard_offsets_of_groups(access, body, reply, version >= 10);
  if (const Status allowed = access.require(body.group_id); !allowed) {
    Response refused;
    if (version < 2 && body.topics) screen::fail_topics(refused.topics, *body.topics, allowed.code());
    return screen::pass(allowed, reply, std::move(refused));
  }
  if (body.topics)
    screen::take_out_topics(access, access.operation, *body.topics, reply, &Response::topics, screen::Place::last);
  else
    screen::amend(reply, [rights = access.rights](Response& r) { screen::hide_topics(rights, r.topics); });
  return true;
}

WEIR_GUARD(OffsetDelete) {
  if (!screen::pass(access.require(body.group_id), reply)) return false;
  screen::take_out_topics(access, auth::Operation::read, body.topics, reply, &wire::OffsetDeleteResponse::topics,
                          screen::Place::first);
  return true;
}

WEIR_GUARD(DescribeShareGroupOffsets) { return guard_offsets_of_groups(access, body, reply, false); }

WEIR_GUARD(AlterShareGroupOffsets) {
  if (!screen::pass(access.require(body.group_id), reply)) return false;
  screen::take_out_topics(access, auth::Operation::read, body.topics, reply,
                          &wire::AlterShareGroupOffsetsResponse::responses, screen::Place::first);
  return true;
}

WEIR_GUARD(DeleteShareGroupOffsets) {
  using Response = wire::DeleteShareGroupOffsetsResponse;
  if (!screen::pass(access.require(body.group_id), reply)) return false;
  screen::take_out(body.topics, reply, &Response::responses, screen::Place::first, [&](const auto& topic) {
    return screen::unless(access.rights.require(auth::Operation::read, auth::ResourceType::topic, topic.topic_name),
                          Response::DeleteShareGroupOffsetsResponseTopic{topic.topic_name});
  });
  return true;
}

// --- groups

WEIR_GUARD(ListGroups) {
  (void)body;
  if (screen::may_on_cluster(access.rights, access.operation)) return true;
  screen::amend(reply, [rights = access.rights, operation = access.operation](wire::ListGroupsResponse& response) {
    std::erase_if(response.groups,
                  [&](const auto& group) { return !rights.may(operation, auth::ResourceType::group, group.group_id); });
  });
  return true;
}

WEIR_GUARD(DescribeGroups) { return guard_group_descriptions(access, body.groups, reply); }
WEIR_GUARD(ConsumerGroupDescribe) { return guard_group_descriptions(access, body.group_ids, reply); }
WEIR_GUARD(ShareGroupDescribe) { return guard_group_descriptions(access, body.group_ids, reply); }
WEIR_GUARD(StreamsGroupDescribe) { return guard_group_descriptions(access, body.group_ids, reply); }

WEIR_GUARD(DeleteGroups) {
  using Response = wire::DeleteGroupsResponse;
  screen::take_out(body.groups_names, reply, &Response::results, screen::Place::last, [&](const std::string& id) {
    return screen::unless(access.require(id), Response::DeletableGroupResult{id});
  });
  return screen::pass_rest(body.groups_names, reply);
}

}  // namespace weir::broker
