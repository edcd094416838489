#include "broker/coordinators/txn/backup_barrier.h"

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "base/util/gather.h"
#include "broker/context/faults.h"
#include "broker/coordinators/txn/txn_coordinator.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kHoldPoll = std::chrono::milliseconds(2);

/// Limits how long the freeze lasts, and each wait for markers or for a node.
Duration step_limit(const BackupBarrier::Request& request) { return std::chrono::milliseconds(request.lease_ms) / 4; }

int64_t hash_of_leaders(const replication::MetadataImage& image) {
  uint64_t hash = 0;
  const auto mix = [&](int64_t value) { hash = (hash + static_cast<uint64_t>(value) + 1) * 0x9e3779b97f4a7c15U; };
  for (const auto& [id, broker] : image.brokers) mix(broker->fenced ? -1 : broker->epoch);
  for (const auto& [name, topic] : image.topics) {
    mix(load_be<int64_t>(topic->id.bytes.data()));
    for (const replication::PartitionImage& partition : topic->partitions) mix(partition.leader_epoch);
  }
  return static_cast<int64_t>(hash);
}

}  // namespace

void BackupBarrier::serve(Request request, const Reply<Response>& reply) {
  request.lease_ms = std::clamp(request.lease_ms, 1, Request::kLeaseMsMax);
  if (request.step == Request::kHold) return hold_all(request, node_.runtime.now() + step_limit(request), reply);
  if (request.step != Request::kCut) return reply(answer(request));
  request.leaders = hash_of_leaders(node_.image());
  ask_all(request, Request::kFreezeHere, [this, request, reply](Response point) {
    point.time_ms = node_.runtime.wall_now();
    ask_all(request, Request::kReleaseHere, [reply, point = std::move(point)](const Response& released) {
      reply(point.error_code == 0 && released.error_code != 0 ? released : point);
    });
  });
}

void BackupBarrier::hold_all(Request request, MonoTime deadline, const Reply<Response>& reply) {
  request.leaders = hash_of_leaders(node_.image());
  ask_all(request, Request::kHoldHere, [=, this](const Response& held) {
    if (held.error_code == 0) return reply(held);
    if (held.error_code == error_number(ErrorCode::coordinator_load_in_progress) && node_.runtime.now() < deadline)
      return polls_.after(kHoldPoll, [=, this] { hold_all(request, deadline, reply); });
    ask_all(request, Request::kReleaseHere, [=](const Response&) { reply(held); });
  });
}

void BackupBarrier::ask_all(Request request, int8_t step, const Reply<Response>& reply) {
  request.step = step;
  const Gather<Response> all(lifetime_.guard(reply));
  *all = answer(request);
  for (const auto& [id, broker] : node_.image().brokers) {
    if (broker->fenced || id == node_.node_id()) continue;
    const auto add = [part = all.part(), node = id](Result<Response> one) {
      if (!one) {
        one = Response{error_number(ErrorCode::request_timed_out),
                       fmt::format("node {} does not answer: {}", node, one.error().message())};
      }
      if (part->error_code == 0) {
        part->error_code = one->error_code;
        part->error_message = one->error_message;
      }
      part->next_producer_id = std::max(part->next_producer_id, one->next_producer_id);
      std::ranges::move(one->partitions, std::back_inserter(part->partitions));
      part.done();
    };
    replication::call<Response>(node_.peers, id, replication::Lane::backup, request, 0, step_limit(request), add);
  }
  all.seal();
}

BackupBarrier::Response BackupBarrier::answer(const Request& request) {
  Response out{.next_producer_id = node_.image().next_producer_id};
  Status done = request.step == Request::kHoldHere ? hold(request) : check_held(request);
  if (done && request.step == Request::kFreezeHere) {
    node_.replicas.set_frozen(!faults().cut_without_freeze);
    node_.runtime.arm_in(lease_, step_limit(request));
    done = list_led(request, out);
  }
  if (request.step == Request::kReleaseHere && held_for_ == request.id) release();
  if (done) return out;
  return {error_number(done.code()), fmt::format("on node {}, {}", node_.node_id(), done.error().detail)};
}

Status BackupBarrier::hold(const Request& request) {
  if (!held_for_) {
    Response unused;
    TRY(list_led(request, unused));  // no transaction should wait for a point that cannot succeed
    held_for_ = request.id;
    coordinators_changed_ = false;
    node_.runtime.arm_in(lease_, std::chrono::milliseconds(request.lease_ms));
  }
  if (held_for_ != request.id)
    return Error(ErrorCode::coordinator_not_available, "backup", "another backup is taking its cut");
  TRY(check_held(request));
  for (const auto& [partition, led] : node_.transactions.led().all())
    if ((!led->loaded() || led->writes_markers()) && holds_markers())
      return Error(ErrorCode::coordinator_load_in_progress, "backup", "a transaction is still being ended");
  return {};
}

Status BackupBarrier::check_held(const Request& request) const {
  if (held_for_ != request.id) return Error(ErrorCode::request_timed_out, "backup", "the cut has taken too long");
  if (coordinators_changed_ || request.leaders != hash_of_leaders(node_.image()))
    return Error(ErrorCode::not_leader_or_follower, "backup", "topics or their leaders are changing");
  return {};
}

Status BackupBarrier::list_led(const Request& request, Response& out) const {
  for (const auto& [name, topic] : node_.image().topics) {
    for (PartitionId p = 0; p < std::ssize(topic->partitions); ++p) {
      const BrokerId leader = topic->partitions[static_cast<size_t>(p)].leader;
      if (leader != node_.node_id() && node_.image().alive(leader)) continue;
      if (request.allows_leaderless && !node_.image().alive(leader) && !is_internal_topic(name)) {
        out.partitions.push_back({.topic = name, .topic_id = topic->id, .partition = p, .end = kNoOffset});
        continue;
      }
      const replication::Partition* led = node_.replicas.find(topic->id, p);
      if (!led || !led->leads() || !led->high_watermark_known())
        return Error(ErrorCode::leader_not_available, "backup",
                     fmt::format("{}-{} has no leader that knows its end", name, p));
      out.partitions.push_back({name, topic->id, p, led->leader_epoch(), led->log_start_offset(),
                                led->last_stable_offset(), led->high_watermark()});
    }
  }
  return {};
}

bool BackupBarrier::holds_markers() const { return held_for_ && !faults().cut_without_hold; }

void BackupBarrier::release() {
  node_.runtime.disarm(lease_);
  held_for_.reset();
  node_.replicas.set_frozen(false);
  for (const auto& [partition, led] : node_.transactions.led().all()) led->begin_due_markers();
}

}  // namespace weir::broker
