#include "tests/sim/workload/share_members.h"

#include <fmt/format.h>

#include "base/config/dead_letter_keys.h"
#include "base/service/partitions.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/share_acknowledge.h"
#include "base/wire/messages/share_fetch.h"
#include "base/wire/messages/share_group_heartbeat.h"
#include "broker/context/services.h"

namespace weir::sim {
namespace {
constexpr int8_t kGroupResource = 32, kAccept = 1, kRelease = 2, kReject = 3, kBrokerResource = 4;
constexpr const char* kLettersTopic = "dlq.sharers";

bool is_poison(Offset offset) { return offset % 7 == 3; }
}  // namespace

ShareMembers::ShareMembers(SimWorld& world, SimCluster& cluster, Ledger& ledger, const std::string& name,
                           TopicPartition tp)
    : ScriptedClient(world, ledger, name, cluster.brokers()), cluster_(cluster), tp_(std::move(tp)) {
  want(tp_.topic);
  spawn(run());
}

bool ShareMembers::settled(std::string& why) {
  Offset missing = 0;
  while ((is_poison(missing) ? lettered_ : accepted_).contains(missing)) ++missing;
  if (missing >= ledger().end(tp_)) return true;
  why = fmt::format("group {} {} offset {} of {}", name(),
                    is_poison(missing) ? "has no dead letter for" : "does not get", missing, tp_.to_string());
  return false;
}

LeaderEpoch ShareMembers::epoch_at(BrokerId node) {
  const replication::Partition* p = cluster_.up(node - 1) ? cluster_.node(node - 1)->services().replicas.find(tp_)
                                                          : nullptr;
  return p ? p->leader_epoch() : kNoLeaderEpoch;
}

Script ShareMembers::run() {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kBrokerResource, "", {{"errors.deadletterqueue.auto.create.topics.enable", 0, "true"}}});
  request.resources.push_back({kGroupResource,
                               name(),
                               {{"share.auto.offset.reset", 0, "earliest"},
                                {config::kLetterTopicKey, 0, kLettersTopic},
                                {config::kLetterCopyKey, 0, "true"}}});
  wire::IncrementalAlterConfigsResponse response;
  auto known_to_all = [&] {
    for (int i = 0; i < cluster_.brokers(); ++i) {
      if (!cluster_.up(i)) continue;
      const auto& configs = cluster_.node(i)->services().image().configs;
      if (std::ranges::none_of(configs, [&](const auto& c) { return c.first.second == name(); })) return false;
    }
    return response.responses.size() == 2 && response.responses[0].error_code == 0 &&
           response.responses[1].error_code == 0;
  };
  while (!known_to_all()) {
    co_await ask(any_broker(), Lane::controller, request, 1, response);
    co_await pause(200ms);
  }
  for (Member& member : members_) {
    spawn(keep_alive(member));
    spawn(consume(member));
  }
  spawn(read_letters());
  co_return Code::none;
}

Script ShareMembers::keep_alive(Member& member) {
  BrokerId coordinator = kNoBroker;
  wire::ShareGroupHeartbeatRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.subscribed_topic_names.emplace().push_back(tp_.topic);
  for (;;) {
    wire::ShareGroupHeartbeatResponse response;
    co_await find(Coordinator::group, name(), coordinator);
    Code code = co_await ask(coordinator, Lane::quorum, request, 1, response);
    if (code == Code::none) code = static_cast<Code>(response.error_code);
    if (code != Code::none) coordinator = kNoBroker;
    if (!retriable(code)) request.member_epoch = code == Code::none ? response.member_epoch : 0;
    co_await pause(1s);
  }
}

Script ShareMembers::consume(Member& member) {
  for (;;) {
    co_await pause(200ms);
    if (member.leader != leader_of(tp_)) member.session_epoch = 0;
    member.leader = leader_of(tp_);
    Code code = co_await fetch(member);
    if (code == Code::none && !member.acquired.empty()) code = co_await acknowledge(member);
    if (code == Code::unknown_server_error)
      ledger().fail(fmt::format("group {}: an answer is an unknown error", name()));
    if (code == Code::none) continue;
    member.session_epoch = 0;
    refresh();
  }
}

Script ShareMembers::fetch(Member& member) {
  member.acquired.clear();
  if (member.leader == kNoBroker) co_return Code::leader_not_available;
  wire::ShareFetchRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.share_session_epoch = member.session_epoch++;
  request.max_wait_ms = 300;
  request.max_records = request.batch_size = random().chance(1, 4) ? 3 : 500;
  request.share_acquire_mode = random().chance(1, 2);
  request.topics.push_back({topic(tp_.topic)->id, {{tp_.partition, {}}}});
  wire::ShareFetchResponse response;
  const LeaderEpoch epoch = epoch_at(member.leader);
  const MonoTime sent = runtime().now();
  Code code = co_await ask(member.leader, member.lane, request, 2, response);
  if (code == Code::none) code = static_cast<Code>(response.error_code);
  if (code != Code::none || response.responses.empty()) co_return code;
  const auto& data = response.responses[0].partitions.at(0);
  service::each_record(data.records.value_or(BufferChain{}), 0, [&](const wire::RecordView& record) {
    if (is_poison(record.offset)) values_[record.offset] = as_string(record.value.value_or(ConstBytes{}));
  });
  for (const auto& range : data.acquired_records) {
    for (Offset offset = range.first_offset; offset <= range.last_offset; ++offset) {
      member.acquired[offset] = range.delivery_count;
      // The other member may have acknowledged it since this response left, if the lock has expired in between.
      const auto confirmed = confirmed_.find(offset);
      if (confirmed != confirmed_.end() && confirmed->second.at < sent && confirmed->second.epoch <= epoch)
        ledger().fail(fmt::format("group {} gets offset {} again after accepting or rejecting it", name(), offset));
    }
  }
  co_return static_cast<Code>(data.error_code);
}

Script ShareMembers::acknowledge(Member& member) {
  wire::ShareAcknowledgeRequest request;
  request.group_id = name();
  request.member_id = member.id;
  request.share_session_epoch = member.session_epoch++;
  request.topics.push_back({topic(tp_.topic)->id, {{tp_.partition, {}}}});
  auto& batches = request.topics[0].partitions[0].acknowledgement_batches;
  for (const auto& [offset, deliveries] : member.acquired) {
    if (is_poison(offset)) {
      batches.push_back({offset, offset, {offset % 10 == 0 ? kRelease : kReject}});
      continue;
    }
    const bool accepts = deliveries > 2 || random().chance(9, 10);
    if (accepts) accepted_.insert(offset);
    if (accepts || random().chance(9, 10)) batches.push_back({offset, offset, {accepts ? kAccept : kRelease}});
  }
  wire::ShareAcknowledgeResponse response;
  Code code = co_await ask(member.leader, member.lane, request, 2, response);
  if (code == Code::none) code = static_cast<Code>(response.error_code);
  if (code != Code::none || batches.empty()) co_return code;
  code = static_cast<Code>(response.responses.at(0).partitions.at(0).error_code);
  const LeaderEpoch epoch = epoch_at(member.leader);
  if (code != Code::none || epoch == kNoLeaderEpoch) co_return code;
  for (const auto& batch : batches)
    if (batch.acknowledge_types[0] != kRelease) confirmed_[batch.first_offset] = {epoch, runtime().now()};
  co_return code;
}

Script ShareMembers::read_letters() {
  wire::FetchRequest request;
  request.topics.emplace_back().topic = kLettersTopic;
  auto& asked = request.topics[0].partitions.emplace_back();
  asked.partition_max_bytes = 1 << 20;
  for (BrokerId node = 1;;) {
    co_await pause(500ms);
    wire::FetchResponse response;
    const Code code = co_await ask(node, Lane::read, request, 10, response);  // only the leader serves this version
    if (code != Code::none || response.responses.empty() || response.responses[0].partitions.at(0).error_code != 0) {
      node = node % cluster_.brokers() + 1;
      continue;
    }
    asked.fetch_offset = service::each_record(response.responses[0].partitions[0].records.value_or(BufferChain{}),
                                              asked.fetch_offset,
                                              [this](const wire::RecordView& letter) { take_letter(letter); });
  }
}

void ShareMembers::take_letter(const wire::RecordView& letter) {
  const Offset offset = std::stoll(std::string(as_string(*letter.headers().at(2).value)));
  lettered_.insert(offset);
  if (!is_poison(offset) && confirmed_.contains(offset))
    ledger().fail(fmt::format("group {} has a dead letter for offset {}, which it has accepted", name(), offset));
  if (values_.contains(offset) && values_[offset] != as_string(letter.value.value_or(ConstBytes{})))
    ledger().fail(fmt::format("the dead letter of group {} for offset {} has another value", name(), offset));
}

}  // namespace weir::sim
