#include "tests/sim/workload/consumer_members.h"

#include <fmt/format.h>

#include "base/wire/messages/consumer_group_heartbeat.h"
#include "base/wire/messages/offset_commit.h"
#include "base/wire/messages/streams_group_heartbeat.h"

namespace weir::sim {

ConsumerMembers::ConsumerMembers(SimWorld& world, Ledger& ledger, const std::string& name, int brokers,
                                 std::string topic, Protocol protocol)
    : ScriptedClient(world, ledger, name, brokers), topic_(std::move(topic)), protocol_(protocol) {
  want(topic_);
  for (Member& member : members_) spawn(run(member));
}

bool ConsumerMembers::settled(std::string& why) {
  const Topic* known = topic(topic_);
  for (PartitionId p = 0; p < (known ? std::ssize(known->partitions) : 1); ++p) {
    int owners = 0;
    for (const Member& member : members_) owners += member.held.contains(p);
    if (owners != 1) return why = fmt::format("group {}: {}-{} has {} owners", name(), topic_, p, owners), false;
  }
  return true;
}

void ConsumerMembers::start_over(Member& member) { member = {member.lane, fmt::format("member-{}", ++ids_)}; }

Script ConsumerMembers::run(Member& member) {
  start_over(member);
  for (;;) {
    co_await pause(500ms);
    if (random().chance(1, 8)) refresh();
    const bool leaves = !finishing_ && member.epoch > 0 && random().chance(1, 40);
    if (leaves) member.held.clear(), member.epoch = -1;
    member.sent = ++clock_;
    Code code = Code::none;
    if (protocol_ == Protocol::streams)
      code = co_await streams_heartbeat(member);
    else
      code = co_await heartbeat(member);
    const bool fenced = code == Code::unknown_member_id || code == Code::fenced_member_epoch;
    if (code != Code::none && !fenced && !retriable(code) && code != Code::group_id_not_found)
      ledger().fail(fmt::format("group {}: a heartbeat gets {}", name(), Error(code).message()));
    if (code != Code::none) member.coordinator = kNoBroker;
    // A join that is still on its way would say later that the member holds nothing, so its id is not used again.
    if (fenced || member.epoch <= 0 || (!finishing_ && random().chance(1, 100))) start_over(member);
    co_await check_exclusive(member);
    if (random().chance(1, 2)) std::erase_if(member.held, [&](auto p) { return !member.assigned.contains(p.first); });
  }
}

template <class Listed>
void ConsumerMembers::adopt(Member& member, int32_t epoch, const std::vector<Listed>* assigned) {
  if (member.epoch < 0) return;
  if (epoch < member.epoch) ledger().fail(fmt::format("group {}: epoch {} follows {}", name(), epoch, member.epoch));
  member.epoch = epoch;
  if (!assigned) return;
  member.assigned.clear();
  for (const Listed& listed : *assigned) member.assigned.insert(listed.partitions.begin(), listed.partitions.end());
  for (PartitionId p : member.assigned) member.held.try_emplace(p, Exchange{member.sent, ++clock_});
}

Script ConsumerMembers::heartbeat(Member& member) {
  wire::ConsumerGroupHeartbeatRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.member_epoch = member.epoch;
  request.rebalance_timeout_ms = 20'000;
  request.subscribed_topic_names.emplace().push_back(topic_);
  auto& owned = request.topic_partitions.emplace();
  const Topic* known = topic(topic_);
  if (!known) co_return Code::unknown_topic_or_partition;
  if (!member.held.empty()) owned.push_back({known->id, {}});
  for (const auto& [p, since] : member.held) owned[0].partitions.push_back(p);
  wire::ConsumerGroupHeartbeatResponse response;
  co_await find(Coordinator::group, name(), member.coordinator);
  Code code = co_await ask(member.coordinator, member.lane, request, 1, response);
  if (code == Code::none) code = static_cast<Code>(response.error_code);
  if (code == Code::none)
    adopt(member, response.member_epoch, response.assignment ? &response.assignment->topic_partitions : nullptr);
  co_return code;
}

Script ConsumerMembers::streams_heartbeat(Member& member) {
  wire::StreamsGroupHeartbeatRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.member_epoch = member.epoch;
  request.rebalance_timeout_ms = 20'000;
  request.process_id = member.id;
  if (member.epoch == 0)
    request.topology.emplace(wire::StreamsGroupHeartbeatRequest::Topology{})
        .subtopologies.emplace_back()
        .source_topics.push_back(topic_);
  auto& owned = request.active_tasks.emplace().emplace_back().partitions;
  for (const auto& [p, since] : member.held) owned.push_back(p);
  if (owned.empty()) request.active_tasks->clear();
  request.standby_tasks.emplace();
  request.warmup_tasks.emplace();
  wire::StreamsGroupHeartbeatResponse response;
  co_await find(Coordinator::group, name(), member.coordinator);
  Code code = co_await ask(member.coordinator, member.lane, request, 0, response);
  if (code == Code::none) code = static_cast<Code>(response.error_code);
  if (code == Code::none)
    adopt(member, response.member_epoch, response.active_tasks ? &*response.active_tasks : nullptr);
  co_return code;
}

Script ConsumerMembers::check_exclusive(Member& member) {
  wire::OffsetCommitRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.generation_id_or_member_epoch = member.epoch;
  auto& partitions = request.topics.emplace_back().partitions;
  request.topics[0].name = topic_;
  for (const auto& [p, since] : member.held) {
    for (const Member& other : members_)
      if (other.held.contains(p) && other.held.at(p).sent > since.received) partitions.push_back({p, 0, -1, ""});
  }
  if (partitions.empty()) co_return Code::none;
  wire::OffsetCommitResponse response;
  const Code code = co_await ask(member.coordinator, member.lane, request, 9, response);
  if (code == Code::none && response.topics.at(0).partitions.at(0).error_code == 0)
    ledger().fail(fmt::format("group {}: {} still holds {}-{}, which another member has been given", name(), member.id,
                              topic_, partitions[0].partition_index));
  co_return code;
}

}  // namespace weir::sim
