#include "broker/coordinators/group/heartbeat.h"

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
  constexpr const char* kRemedy = "Raise max.message.bytes of the topic __consumer_offsets.";
  if (member_id.size() > kMemberIdBytesMax)
    return invalid_heartbeat(fmt::format("MemberId is longer than {} bytes.", kMemberIdBytesMax));
  if (member_bytes > limits.options.member_bytes_max)
    return invalid_heartbeat(fmt::format("The subscription has {} bytes, but at most {} are allowed. {}", member_bytes,
                                         limits.options.member_bytes_max, kRemedy));
  // Here each member has a record of its own, so groups are larger than classic ones.
  if (const size_t most = 4 * limits.options.group_bytes_max; group_bytes + member_bytes > most)
    return Error(ErrorCode::group_max_size_reached, "group",
                 fmt::format("The members' subscriptions would exceed {} bytes. {}", most, kRemedy));
  if (limits.admits(member_bytes)) return {};
  return Error(ErrorCode::group_max_size_reached, "group",
               fmt::format("The groups of this node have no room for another large subscription. {}", kRemedy));
}

}  // namespace weir::broker
