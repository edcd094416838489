#include "broker/coordinators/group/copied_offsets.h"

#include "base/cluster/copy_mark.h"
#include "base/wire/records/offset_commit_key.h"

namespace weir::broker {
namespace {

ErrorCode check_copied(const Services& node, const std::string& mark,
                       const wire::WeirCopyOffsetsRequest::Entry& entry) {
  if (!node.image().partition({entry.topic, entry.partition})) return ErrorCode::unknown_topic_or_partition;
  if (!is_inbound_copy(mark) || node.image().copy_mark(entry.topic) != mark) return ErrorCode::policy_violation;
  return std::cmp_greater(entry.metadata.size(), node.config.offset_metadata_max_bytes)
             ? ErrorCode::offset_metadata_too_large
             : ErrorCode::none;
}

}  // namespace

void commit_copied_offsets(GroupCoordinator& groups, const wire::WeirCopyOffsetsRequest& request,
                           const Reply<wire::WeirCopyOffsetsResponse>& reply) {
  constexpr size_t kRepeatedBytesMax = 64 << 20;  // each record has the group's id
  if (request.group.size() * request.offsets.size() > kRepeatedBytesMax)
    return reply({error_number(ErrorCode::invalid_request)});
  const auto found = groups.find(request.group);
  if (!found) return reply({error_number(found.code())});
  LedGroups& led = **found;
  Group* group = led.find(request.group);
  if (group && group->as<ShareGroup>())
    return reply({error_number(ErrorCode::group_id_not_found), "a share group has this name here"});
  const auto subscribed = group ? led.subscriptions(*group) : std::set<std::string>();
  wire::WeirCopyOffsetsResponse response;
  CoordinatorRecords records;
  for (const auto& entry : request.offsets) {
    if (response.outcomes.emplace_back(error_number(check_copied(led.node(), request.mark, entry))) != 0) continue;
    const OffsetStore::Key key{request.group, {entry.topic, entry.partition}};
    const wire::OffsetCommitValue* known = led.offsets().find(key);
    const bool stays = !known ? entry.offset < 0
                       : known->copied
                           ? known->offset == entry.offset && known->metadata == entry.metadata
                           : known->offset >= entry.offset || !subscribed || subscribed->contains(entry.topic);
    // A later record would win over the offset of a transaction that is open here.
    if (stays || led.offsets().is_pending(key)) continue;
    const wire::OffsetCommitKey stored{request.group, entry.topic, entry.partition};
    const wire::OffsetCommitValue value{.offset = entry.offset,
                                        .metadata = entry.metadata,
                                        .commit_timestamp = led.node().runtime.wall_now(),
                                        .topic_id = led.node().image().topic(entry.topic)->id,
                                        .copied = true};
    records.push_back(entry.offset < 0 ? make_tombstone(stored)
                                       : make_record(stored, value, wire::OffsetCommitValue::kMaxVersion));
  }
  if (const ErrorCode code = led.write_in_batches(records); code != ErrorCode::none) return reply({error_number(code)});
  led.at_commit([response = std::move(response), reply](ErrorCode code) mutable {
    response.error_code = error_number(code);
    reply(std::move(response));
  });
}

ErrorCode renew_offsets_of_copies(LedGroups& led, const std::string& group, int64_t retention_ms) {
  const OffsetStore::Offsets* offsets = led.offsets().of(group);
  if (!offsets) return ErrorCode::none;
  const WallMillis now = led.node().runtime.wall_now();
  CoordinatorRecords records;
  for (const auto& [tp, value] : *offsets) {
    if (now - value.commit_timestamp < retention_ms / 4 || led.node().image().copy_mark(tp.topic).empty() ||
        led.offsets().is_pending({group, tp}))
      continue;
    wire::OffsetCommitValue renewed = value;
    renewed.commit_timestamp = now;
    records.push_back(make_record(wire::OffsetCommitKey{group, tp.topic, tp.partition}, renewed,
                                  wire::OffsetCommitValue::kMaxVersion));
  }
  return led.write_in_batches(records);
}

}  // namespace weir::broker
