#include "broker/api/authorized_operations.h"
#include "broker/api/handlers.h"
#include "broker/group/member_requests.h"
#include "broker/group/offset_requests.h"
#include "broker/group/share_offset_requests.h"
#include "broker/group/streams_requests.h"
#include "broker/share/share_coordinator.h"

namespace weir::broker {
namespace {

MemberContext context_of(const ApiRequest& request) {
  return {request.version(), request.header.client_id.value_or(""), "/" + request.connection->peer().host,
          request.unlimited() ? auth::Rights() : request.rights()};
}

template <class Request, class Response>
Response with_operations(const Request& request, Response response) {
  for (auto& group : response.groups)
    if (request.include_authorized_operations && group.error_code == 0)
      group.authorized_operations = authorized_operations::kOnGroup;
  return response;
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
    commit_offsets(request.node.groups, body, request.version(), reply);
  });
}
WEIR_API(OffsetFetch, offset_fetch) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    fetch_offsets(request.node.groups, body, request.version(), reply);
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
WEIR_API(DescribeGroups, describe_groups) {
  reply(with_operations(body, request.node.groups.describe(body, request.version())));
}
WEIR_API(ConsumerGroupDescribe, consumer_group_describe) {
  reply(with_operations(body, request.node.groups.describe(body)));
}
WEIR_API(ShareGroupDescribe, share_group_describe) { reply(with_operations(body, request.node.groups.describe(body))); }
WEIR_API(StreamsGroupDescribe, streams_group_describe) {
  reply(with_operations(body, request.node.groups.describe(body)));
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
