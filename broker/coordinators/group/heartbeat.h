#pragma once
#include <optional>
#include <string>

#include "broker/coordinators/group/group_coordinator.h"

/// What the heartbeats of consumer, share and streams groups have in common.
namespace weir::broker {

/// A member that waits for something asks again soon, which shortens a rebalance by up to an interval.
inline constexpr int32_t kWaitingIntervalMs = 500;
inline constexpr size_t kMemberIdBytesMax = 1024;

Error invalid_heartbeat(std::string why);
Error not_of_kind(const std::string& group, const char* kind);
/// For example "member m left: it was closed".
std::string why_rebalance(const std::string& member, const char* what, const std::optional<std::string>& reason = {});
/// Errors: unsupported_version if the cluster has not enabled the feature.
Status check_feature(const Services& node, const char* feature);
/// The limits of broker/README.md on what a member may make the coordinator keep. `group_bytes`: without that member.
Status check_member_size(const LedGroups& led, const std::string& member_id, size_t member_bytes, size_t group_bytes);

/// Calls `decide(led)` for a valid request, and replies when everything that its result depends on is committed, be it
/// an error or not. A success does not depend on offsets.
template <class Response, class Decide>
void run_heartbeat(GroupCoordinator& groups, const std::string& group, const Status& valid, const Decide& decide,
                   Reply<Response> reply) {
  if (!valid) return reply(error_response<Response>(valid.error()));
  const auto led = groups.find_for_member(group);
  if (!led) return reply(error_response<Response>(led.error()));
  Result<Response> decided = decide(**led);
  if (decided && (*led)->members_committed()) return reply(std::move(*decided));
  (*led)->at_commit([decided = std::move(decided), reply = std::move(reply)](ErrorCode code) {
    if (code != ErrorCode::none) return reply(error_response<Response>(code));
    reply(decided ? *decided : error_response<Response>(decided.error()));
  });
}

}  // namespace weir::broker
