#include "broker/coordinators/group/share_offset_requests.h"

#include <algorithm>

#include "base/cluster/copy_mark.h"
#include "base/util/gather.h"
#include "base/wire/messages/list_offsets.h"
#include "broker/coordinators/share_state/share_state_client.h"

namespace weir::broker {
namespace {

using Described = wire::DescribeShareGroupOffsetsResponse;

/// The outcome of several requests to share coordinators.
struct StateChanges {
  ErrorCode error = ErrorCode::none;
};

/// Gets the high watermark from the partition's leader; -1 if that fails.
void find_end(Services& node, const TopicPartition& tp, std::function<void(Offset)> done) {
  constexpr int64_t kLatest = -1;
  const replication::PartitionImage* partition = node.image().partition(tp);
  if (!partition || partition->leader == kNoBroker) return done(kNoOffset);
  if (partition->leader == node.node_id()) {
    const replication::Partition* own = node.replicas.find(tp);
    return done(own ? own->high_watermark() : kNoOffset);
  }
  wire::ListOffsetsRequest request{.replica_id = -1, .topics = {{tp.topic, {{tp.partition, kNoLeaderEpoch, kLatest}}}}};
  replication::call<wire::ListOffsetsResponse>(
      node.peers, partition->leader, replication::Lane::share_state, request, wire::ListOffsetsRequest::kMaxVersion,
      std::chrono::seconds(3), [done = std::move(done)](Result<wire::ListOffsetsResponse> r) {
        done(r && r->topics.size() == 1 && r->topics[0].partitions.size() == 1 ? r->topics[0].partitions[0].offset
                                                                               : kNoOffset);
      });
}

void describe_partition(Services& node, const ShareKey& key, const TopicPartition& tp,
                        std::function<void(Described::DescribeShareGroupOffsetsResponsePartition)> done) {
  using Summary = wire::ReadShareGroupStateSummaryResponse;
  node.share_state_client.call<Summary, wire::ReadShareGroupStateSummaryRequest>(
      key, {}, [&node, tp, done = std::move(done)](Result<Summary::PartitionResult> state) {
        if (!state || state->start_offset < 0)
          return done({tp.partition, kNoOffset, kNoLeaderEpoch, -1, error_number(state.code())});
        find_end(node, tp, [tp, state = *state, done](Offset end) {
          const int64_t lag = std::max<int64_t>(0, end - state.start_offset - state.delivery_complete_count);
          done({tp.partition, state.start_offset, state.leader_epoch, end < 0 ? -1 : lag});
        });
      });
}

/// The share group for a request that changes its offsets; null if there is no group at all.
Result<const ShareGroup*> find_empty(const Result<LedGroups*>& led, const std::string& id) {
  if (!led) return led.error();
  const auto* group = (*led)->find_as<ShareGroup>(id);
  if (!group && (*led)->find(id))
    return Error(ErrorCode::group_id_not_found, "group", "Group " + id + " is not a share group.");
  if (group && !group->members().empty())
    return Error(ErrorCode::non_empty_group, "group", "Group " + id + " is not empty.");
  return group;
}

void reset_offsets(Services& node, const wire::AlterShareGroupOffsetsRequest& request, int32_t state_epoch,
                   Reply<wire::AlterShareGroupOffsetsResponse> reply) {
  using Initialized = wire::InitializeShareGroupStateResponse;
  const Gather response(std::move(reply));
  Assignment seen;
  for (const auto& topic : request.topics) {
    const replication::TopicImage* known = node.image().topic(topic.topic_name);
    const size_t t = response->responses.size();
    response->responses.push_back({topic.topic_name, known ? known->id : Uuid{}, {}});
    for (const auto& asked : topic.partitions) {
      const size_t p = response->responses[t].partitions.size();
      response->responses[t].partitions.push_back(
          {asked.partition_index, error_number(ErrorCode::unknown_topic_or_partition)});
      if (!node.image().partition({topic.topic_name, asked.partition_index})) continue;
      response->responses[t].partitions[p].error_code = error_number(ErrorCode::invalid_request);
      if (!seen.insert({known->id, asked.partition_index}).second) continue;
      node.share_state_client.call<Initialized, wire::InitializeShareGroupStateRequest>(
          {request.group_id, {known->id, asked.partition_index}}, {0, state_epoch, asked.start_offset},
          [t, p, part = response.part()](const Result<Initialized::PartitionResult>& result) {
            part->responses[t].partitions[p].error_code = error_number(result.code());
            part.done();
          });
    }
  }
  response.seal();
}

}  // namespace

void describe_share_offsets(GroupCoordinator& groups, const wire::DescribeShareGroupOffsetsRequest& request,
                            Reply<Described> reply) {
  using Topic = wire::ShareGroupDescribeResponse::TopicPartitions;
  Services& node = groups.node();
  const Gather response(std::move(reply));
  std::set<std::string_view> seen;
  for (const auto& asked : request.groups) {
    if (!seen.insert(asked.group_id).second) continue;
    const size_t g = response->groups.size();
    const auto led = groups.find_for_member(asked.group_id);
    response->groups.push_back({asked.group_id, {}, error_number(led.code())});
    if (!led) continue;
    const auto* group = (*led)->find_as<ShareGroup>(asked.group_id);
    std::vector<Topic> topics;
    if (asked.topics) {
      for (const auto& t : *asked.topics) {
        const replication::TopicImage* known = node.image().topic(t.topic_name);
        topics.push_back({known ? known->id : Uuid{}, t.topic_name, t.partitions});
      }
    } else if (group) {
      topics = by_named_topic<Topic>(group->partitions(), node.image());
    }
    // Other nodes are asked only about partitions that the group has, and once about each.
    Assignment described;
    for (const Topic& topic : topics) {
      const size_t t = response->groups[g].topics.size();
      response->groups[g].topics.push_back({topic.topic_name, topic.topic_id, {}});
      for (const PartitionId index : topic.partitions) {
        const TopicIdPartition tp{topic.topic_id, index};
        const bool has_state = group && group->partitions().contains(tp);
        if (has_state && !described.insert(tp).second) continue;
        const size_t p = response->groups[g].topics[t].partitions.size();
        response->groups[g].topics[t].partitions.push_back({index, kNoOffset, kNoLeaderEpoch});
        if (!has_state) continue;
        describe_partition(node, {asked.group_id, tp}, {topic.topic_name, index},
                           [g, t, p, part = response.part()](auto partition) {
                             part->groups[g].topics[t].partitions[p] = std::move(partition);
                             part.done();
                           });
      }
    }
  }
  response.seal();
}

void alter_share_offsets(GroupCoordinator& groups, const wire::AlterShareGroupOffsetsRequest& request,
                         Reply<wire::AlterShareGroupOffsetsResponse> reply) {
  using Response = wire::AlterShareGroupOffsetsResponse;
  Services& node = groups.node();
  const auto led = groups.find_for_member(request.group_id);
  auto found = find_empty(led, request.group_id);
  // No member gets records of a topic that is being restored.
  const auto is_restoring = [&](const auto& t) {
    return node.image().copy_mark(t.topic_name).starts_with(kRestoreMark);
  };
  if (found.code() == ErrorCode::non_empty_group && !request.topics.empty() &&
      std::ranges::all_of(request.topics, is_restoring))
    found = static_cast<const ShareGroup*>((*led)->find_as<ShareGroup>(request.group_id));
  if (!found) return reply(error_response<Response>(found.error()));
  const ShareGroup group = *found ? **found : ShareGroup(request.group_id);
  Assignment partitions = group.partitions();
  for (const auto& topic : request.topics)
    for (const auto& p : topic.partitions)
      if (node.image().partition({topic.topic_name, p.partition_index}))
        partitions.insert({node.image().topic(topic.topic_name)->id, p.partition_index});
  // The new group epoch becomes the state epoch, which fences leaders that still have the old state.
  const CoordinatorRecords records{group.next_epoch(), group.partitions_record(partitions, node.image())};
  (*led)->commit(records, [&node, request, epoch = group.epoch() + 1, reply = std::move(reply)](ErrorCode code) {
    code == ErrorCode::none ? reset_offsets(node, request, epoch, reply) : reply(error_response<Response>(code));
  });
}

void delete_share_offsets(GroupCoordinator& groups, const wire::DeleteShareGroupOffsetsRequest& request,
                          Reply<wire::DeleteShareGroupOffsetsResponse> reply) {
  using Response = wire::DeleteShareGroupOffsetsResponse;
  const auto group = find_empty(groups.find_for_member(request.group_id), request.group_id);
  if (!group || !*group)
    return reply(error_response<Response>(group ? Error(ErrorCode::group_id_not_found) : group.error()));
  Response response;
  Assignment partitions;
  for (const auto& topic : request.topics) {
    const replication::TopicImage* known = groups.node().image().topic(topic.topic_name);
    const Uuid id = known ? known->id : Uuid{};
    const auto first = (*group)->partitions().lower_bound({id, 0}),
               last = (*group)->partitions().upper_bound({id, INT32_MAX});
    if (first != last && !partitions.contains(*first)) partitions.insert(first, last);
    response.responses.push_back({topic.topic_name, id});
    if (first != last) continue;
    response.responses.back().error_code = error_number(ErrorCode::unknown_topic_or_partition);
    response.responses.back().error_message = "The group has no offsets for this topic.";
  }
  delete_share_state(groups, request.group_id, partitions,
                     [response = std::move(response), reply = std::move(reply)](ErrorCode code) {
                       reply(code == ErrorCode::none ? response : error_response<Response>(code));
                     });
}

void start_added_partitions(GroupCoordinator& groups, const std::string& id, const Assignment& partitions,
                            CoordinatorRuntime::Done done) {
  using Initialized = wire::InitializeShareGroupStateResponse;
  const Gather<StateChanges> all([&groups, id, partitions, done = std::move(done)](StateChanges outcome) {
    const auto led = groups.find(id);
    if (!led || outcome.error != ErrorCode::none) return done(led ? outcome.error : led.code());
    const auto* group = (*led)->find_as<ShareGroup>(id);
    if (!group) return delete_share_state(groups, id, partitions, done);  // it was deleted meanwhile
    Assignment known = group->partitions();
    known.insert(partitions.begin(), partitions.end());
    if (known.size() == group->partitions().size()) return done(ErrorCode::none);  // another heartbeat was faster
    done((*led)->write({group->partitions_record(known, groups.node().image())}));
  });
  for (const TopicIdPartition& tp : partitions) {
    // The lowest state epoch changes no state that exists, so this may be repeated at any time.
    groups.node().share_state_client.call<Initialized, wire::InitializeShareGroupStateRequest>(
        {id, tp}, {.state_epoch = 0, .start_offset = 0},
        [part = all.part()](const Result<Initialized::PartitionResult>& result) {
          if (!result && result.code() != ErrorCode::fenced_state_epoch && result.code() != ErrorCode::unknown_topic_id)
            part->error = ErrorCode::coordinator_not_available;
          part.done();
        });
  }
  all.seal();
}

void delete_share_state(GroupCoordinator& groups, const std::string& id, const Assignment& partitions,
                        CoordinatorRuntime::Done done) {
  using Deleted = wire::DeleteShareGroupStateResponse;
  const Gather<StateChanges> all([&groups, id, partitions, done = std::move(done)](StateChanges outcome) {
    const auto led = groups.find(id);
    const auto group = find_empty(led, id);
    if (outcome.error != ErrorCode::none || !group || !*group) return done(group ? outcome.error : group.code());
    Assignment left = (*group)->partitions();
    for (const TopicIdPartition& tp : partitions) left.erase(tp);
    (*led)->commit({(*group)->partitions_record(left, groups.node().image())}, done);
  });
  for (const TopicIdPartition& tp : partitions) {
    groups.node().share_state_client.call<Deleted, wire::DeleteShareGroupStateRequest>(
        {id, tp}, {}, [part = all.part()](const Result<Deleted::PartitionResult>& result) {
          if (!result && result.code() != ErrorCode::unknown_topic_id) part->error = result.code();
          part.done();
        });
  }
  all.seal();
}

}  // namespace weir::broker
