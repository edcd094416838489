#include "base/util/gather.h"
#include "broker/api/handlers.h"
#include "broker/api/handlers/authorized_operations.h"
#include "broker/api/listing.h"
#include "broker/api/screen.h"
#include "broker/coordinators/group/member_requests.h"
#include "broker/coordinators/group/share_offset_requests.h"
#include "broker/coordinators/group/streams_requests.h"
#include "broker/coordinators/offsets/offset_requests.h"
#include "broker/coordinators/share_state/share_coordinator.h"

namespace weir::broker {
namespace {

MemberContext context_of(const ApiRequest& request) {
  return {request.version(), request.header.client_id.value_or(""), "/" + request.connection->peer().host,
          request.unlimited() ? auth::Rights() : request.rights()};
}

template <class Request, class Response>
void describe_each(const ApiRequest& request, const Request& body, const std::vector<std::string>& named,
                   Reply<Response> reply) {
  std::vector<std::string> ids = distinct(named);
  const size_t count = ids.size();
  auto add = [request, ids = std::move(ids), operations = body.include_authorized_operations](size_t i, Response& all) {
    constexpr size_t kEntriesPerMember = 5;
    Response one;
    if constexpr (std::is_same_v<Request, wire::DescribeGroupsRequest>)
      one = request.node.groups.describe(Request{{ids[i]}}, request.version());
    else
      one = request.node.groups.describe(Request{{ids[i]}});
    auto& group = all.groups.emplace_back(std::move(one.groups.at(0)));
    if (operations && group.error_code == 0) group.authorized_operations = authorized_operations::kOnGroup;
    return kEntriesPerMember * group.members.size();
  };
  respond_in_slices(request, count, std::move(reply), std::move(add));
}

void fetch_offsets_of_each(const ApiRequest& request, wire::OffsetFetchRequest body,
                           Reply<wire::OffsetFetchResponse> reply) {
  if (body.groups.size() <= 1) return fetch_offsets(request.node.groups, body, request.version(), std::move(reply));
  const Gather all(std::move(reply));
  const size_t count = body.groups.size();
  auto add = [request, all, body = std::move(body), seen = std::set<std::string>()](size_t i) mutable -> size_t {
    const std::string& id = body.groups[i].group_id;
    if (!seen.insert(id).second) return 0;
    all->groups.emplace_back();
    fetch_offsets(request.node.groups, {.groups = {body.groups[i]}, .require_stable = body.require_stable},
                  request.version(), [at = all->groups.size() - 1, part = all.part()](wire::OffsetFetchResponse one) {
                    part->groups[at] = std::move(one.groups.at(0));
                    part.done();
                  });
    const auto led = request.node.groups.find(id);
    const auto* offsets = led ? (*led)->offsets().of(id) : nullptr;
    return offsets ? offsets->size() : 0;
  };
  list_in_slices(request, count, std::move(add), [all] { all.seal(); });
}

}  // namespace

// --- members

WEIR_API(JoinGroup, join_group) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    join_group(request.node.groups, body, context_of(request),
               [version = request.version(), reply](wire::JoinGroupResponse r) {
                 if (version < 7 && !r.protocol_name) r.protocol_name = "";
                 reply(std::move(r));
               });
  });
}
WEIR_API(SyncGroup, sync_group) {
  if (request.version() >= 5 && (!body.protocol_type || !body.protocol_name))  // KIP-559
    return reply({.error_code = wire_code(ErrorCode::inconsistent_group_protocol)});
  sync_group(request.node.groups, body, std::move(reply));
}
WEIR_API(Heartbeat, heartbeat) { reply({.error_code = wire_code(heartbeat(request.node.groups, body))}); }
WEIR_API(LeaveGroup, leave_group) { reply(leave_group(request.node.groups, body, request.version())); }
WEIR_API(ConsumerGroupHeartbeat, consumer_group_heartbeat) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    heartbeat(request.node.groups, body, context_of(request), reply);
  });
}
WEIR_API(ShareGroupHeartbeat, share_group_heartbeat) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    heartbeat(request.node.groups, body, context_of(request), reply);
  });
}
WEIR_API(StreamsGroupHeartbeat, streams_group_heartbeat) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    heartbeat(request.node.groups, body, context_of(request), reply);
  });
}

// --- offsets

WEIR_API(OffsetCommit, offset_commit) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    commit_offsets(request.node.groups, body, request.version(), request.header.client_id.value_or(""), reply);
  });
}
WEIR_API(OffsetFetch, offset_fetch) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)]() mutable {
    fetch_offsets_of_each(request, std::move(body), reply);
  });
}
WEIR_API(OffsetDelete, offset_delete) { delete_offsets(request.node.groups, body, std::move(reply)); }
WEIR_API(DescribeShareGroupOffsets, describe_share_group_offsets) {
  describe_share_offsets(request.node.groups, body, std::move(reply));
}
WEIR_API(AlterShareGroupOffsets, alter_share_group_offsets) {
  alter_share_offsets(request.node.groups, body, std::move(reply));
}
WEIR_API(DeleteShareGroupOffsets, delete_share_group_offsets) {
  delete_share_offsets(request.node.groups, body, std::move(reply));
}

// --- groups

WEIR_API(ListGroups, list_groups) { reply(request.node.groups.list(body)); }
WEIR_API(DescribeGroups, describe_groups) { describe_each(request, body, body.groups, std::move(reply)); }
WEIR_API(ConsumerGroupDescribe, consumer_group_describe) {
  describe_each(request, body, body.group_ids, std::move(reply));
}
WEIR_API(ShareGroupDescribe, share_group_describe) { describe_each(request, body, body.group_ids, std::move(reply)); }
WEIR_API(StreamsGroupDescribe, streams_group_describe) {
  using Response = wire::StreamsGroupDescribeResponse;
  if (body.include_topology_description) {
    screen::amend(reply, [](Response& response) {
      for (auto& group : response.groups)
        if (group.error_code == 0) group.topology_description_status = Response::kDescriptionNotStored;
    });
  }
  describe_each(request, body, body.group_ids, std::move(reply));
}
WEIR_API(DeleteGroups, delete_groups) { request.node.groups.remove(body, std::move(reply)); }

// --- the state of share groups, for other nodes

WEIR_API(InitializeShareGroupState, initialize_share_group_state) {
  request.node.share_states.handle(body, std::move(reply));
}
WEIR_API(ReadShareGroupState, read_share_group_state) {
  request.node.share_states.handle(body, std::move(reply), request.from_peer);
}
WEIR_API(WriteShareGroupState, write_share_group_state) { request.node.share_states.handle(body, std::move(reply)); }
WEIR_API(DeleteShareGroupState, delete_share_group_state) { request.node.share_states.handle(body, std::move(reply)); }
WEIR_API(ReadShareGroupStateSummary, read_share_group_state_summary) {
  request.node.share_states.handle(body, std::move(reply));
}

}  // namespace weir::broker
