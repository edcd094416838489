#include "broker/group/heartbeat.h"

#include <fmt/format.h>

namespace weir::broker {

Error invalid_heartbeat(std::string why) { return {ErrorCode::invalid_request, "group", std::move(why)}; }

Error not_of_kind(const std::string& group, const char* kind) {
  return {ErrorCode::group_id_not_found, "group", fmt::format("Group {} is not a {} group.", group, kind)};
}

std::string why_rebalance(const std::string& member, const char* what, const std::optional<std::string>& reason) {
  return fmt::format("member {} {}{}{}", member, what, reason.value_or("").empty() ? "" : ": ", reason.value_or(""));
}

Status check_feature(const Services& node, const char* feature) {
  if (node.image().features.contains(feature)) return {};
  return Error(
      ErrorCode::unsupported_version, "group",
      fmt::format("The protocol is not enabled in this cluster: raise the feature {} to 1 with kafka-features.",
                  feature));
}

Status check_member_size(const LedGroups& led, const std::string& member_id, size_t member_bytes, size_t group_bytes) {
  const GroupLimits& limits = led.limits();
  if (member_id.size() > kMemberIdBytesMax) return invalid_heartbeat("MemberId is too long.");
  if (member_bytes > limits.options.member_bytes_max) return invalid_heartbeat("The subscription is too large.");
  if (limits.admits(member_bytes) && group_bytes + member_bytes <= limits.options.group_bytes_max) return {};
  return Error(ErrorCode::group_max_size_reached, "group", "The group has no room for this member's subscription.");
}

}  // namespace weir::broker
