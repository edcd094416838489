#include "broker/coordinators/share_state/share_coordinator.h"

#include <fmt/format.h>

#include "base/util/gather.h"
#include "base/wire/records/share_snapshot_key.h"
#include "broker/coordinators/share_state/record_ranges.h"

namespace weir::broker {
namespace {

using Snapshot = wire::ShareSnapshotValue;
using Records = Result<CoordinatorRecords>;

constexpr size_t kStateBatchesMax = 100'000;
constexpr size_t kDeletedAtOnce = 1000;

Snapshot fresh_snapshot(int32_t state_epoch, Offset start_offset) {
  return {.state_epoch = state_epoch,
          .leader_epoch = kNoLeaderEpoch,
          .start_offset = start_offset,
          .delivery_complete_count = 0};
}

}  // namespace

std::string ShareKey::to_string() const {
  return fmt::format("{}:{}:{}", group, tp.topic_id.to_string(), tp.partition);
}

const Snapshot* LedShareStates::find(const ShareKey& key) const {
  const auto it = states_.find(key);
  return it == states_.end() ? nullptr : &it->second;
}

CoordinatorRecord LedShareStates::record_of(const ShareKey& key, std::optional<Snapshot> value) const {
  const wire::ShareSnapshotKey stored{key.group, key.tp.topic_id, key.tp.partition};
  if (!value) return make_tombstone(stored);
  const Snapshot* before = find(key);
  value->snapshot_epoch = before ? (before->snapshot_epoch + int64_t{1}) & INT32_MAX : 0;
  value->create_timestamp = value->write_timestamp = node().runtime.wall_now();
  return make_record(stored, *value);
}

void LedShareStates::replay(const CoordinatorRecord& record) {
  visit_record<wire::ShareSnapshotKey, Snapshot>(record, [this](const auto& stored, std::optional<Snapshot> value) {
    const ShareKey key{stored.group_id, {stored.topic_id, stored.partition}};
    if (value)
      states_[key] = std::move(*value);
    else
      states_.erase(key);
  });
}

/// Removes the state of deleted topics.
void LedShareStates::on_timer() {
  const replication::MetadataImage& image = node().image();
  if (checked_image_ == image.offset) return;
  CoordinatorRecords tombstones;
  for (auto it = states_.begin(); it != states_.end() && tombstones.size() < kDeletedAtOnce; ++it)
    if (!image.topic(it->first.tp.topic_id)) tombstones.push_back(record_of(it->first, std::nullopt));
  if (write(tombstones) == ErrorCode::none && tombstones.size() < kDeletedAtOnce) checked_image_ = image.offset;
}

/// Calls `decide(led, key, partition of the request, partition of the response)` for each partition, writes its
/// records, and replies when all are committed.
template <class Response, class Request, class Decide>
void ShareCoordinator::run(const Request& request, Reply<Response> reply, const Decide& decide) {
  const Gather response(std::move(reply));
  Assignment seen;
  for (const auto& topic : request.topics) {
    const size_t t = response->results.size();
    response->results.push_back({topic.topic_id, {}});
    const replication::TopicImage* known = node_->image().topic(topic.topic_id);
    for (const auto& asked : topic.partitions) {
      const size_t p = response->results[t].partitions.size();
      response->results[t].partitions.push_back({asked.partition});
      auto done = [t, p, part = response.part()](ErrorCode code) {
        part->results[t].partitions[p].error_code = error_number(code);
        part.done();
      };
      const ShareKey key{request.group_id, {topic.topic_id, asked.partition}};
      Result<LedShareStates*> led = led_.find(node_->image(), key.to_string());
      if (key.group.empty() || key.group.size() > kKeyBytesMax || !seen.insert(key.tp).second)
        led = ErrorCode::invalid_request;
      if (!known || static_cast<size_t>(asked.partition) >= known->partitions.size())
        led = ErrorCode::unknown_topic_or_partition;
      const Records records = led ? decide(**led, key, asked, response->results[t].partitions[p]) : Records(led.code());
      if (!records || !records->empty() || !std::is_same_v<Request, wire::ReadShareGroupStateRequest>) {
        records ? (*led)->commit(*records, done) : done(records.code());
        continue;
      }
      // A leader delivers by what it reads, so a coordinator that was replaced must not answer. No group has an empty
      // id.
      (*led)->confirm((*led)->record_of({}, std::nullopt), [coordinator = *led, done](ErrorCode code) {
        code == ErrorCode::none ? coordinator->at_commit(done) : done(code);
      });
    }
  }
  response.seal();
}

void ShareCoordinator::handle(const wire::ReadShareGroupStateRequest& request,
                              Reply<wire::ReadShareGroupStateResponse> reply, bool from_leader) {
  run(request, std::move(reply),
      [from_leader](const LedShareStates& led, const ShareKey& key, const auto& asked, auto& out) -> Records {
        if (!led.find(key) && !from_leader) return ErrorCode::invalid_request;
        Snapshot state = led.find(key) ? *led.find(key) : fresh_snapshot(0, kNoOffset);
        if (asked.leader_epoch < state.leader_epoch) return ErrorCode::fenced_leader_epoch;
        out.state_epoch = state.state_epoch;
        out.start_offset = state.start_offset;
        for (const auto& b : state.state_batches)
          out.state_batches.push_back({b.first_offset, b.last_offset, b.delivery_state, b.delivery_count});
        if (led.find(key) && asked.leader_epoch == state.leader_epoch) return CoordinatorRecords{};
        state.leader_epoch = asked.leader_epoch;
        return CoordinatorRecords{led.record_of(key, std::move(state))};
      });
}

void ShareCoordinator::handle(const wire::WriteShareGroupStateRequest& request,
                              Reply<wire::WriteShareGroupStateResponse> reply) {
  run(request, std::move(reply),
      [](const LedShareStates& led, const ShareKey& key, const auto& asked, auto&) -> Records {
        const Snapshot* before = led.find(key);
        if (!before || asked.state_epoch != before->state_epoch) return ErrorCode::fenced_state_epoch;
        if (asked.leader_epoch < before->leader_epoch) return ErrorCode::fenced_leader_epoch;
        if (asked.state_batches.size() + before->state_batches.size() > kStateBatchesMax)
          return ErrorCode::invalid_request;
        // Leaders send them in order. Merging nested ones would take quadratic time.
        Offset last = -1;
        for (const auto& batch : asked.state_batches) {
          if (batch.first_offset <= last || batch.last_offset < batch.first_offset) return ErrorCode::invalid_request;
          last = batch.last_offset;
        }
        RecordRanges records(std::max({before->start_offset, asked.start_offset, Offset{0}}));
        records.merge(before->state_batches);
        records.merge(asked.state_batches);
        records.advance();
        return CoordinatorRecords{
            led.record_of(key, Snapshot{.state_epoch = before->state_epoch,
                                        .leader_epoch = asked.leader_epoch,
                                        .start_offset = records.start(),
                                        .delivery_complete_count = records.complete_count(),
                                        .state_batches = records.stored<Snapshot::StateBatch>()})};
      });
}

void ShareCoordinator::handle(const wire::InitializeShareGroupStateRequest& request,
                              Reply<wire::InitializeShareGroupStateResponse> reply) {
  run(request, std::move(reply),
      [](const LedShareStates& led, const ShareKey& key, const auto& asked, auto&) -> Records {
        const Snapshot* before = led.find(key);
        if (before && asked.state_epoch < before->state_epoch) return ErrorCode::fenced_state_epoch;
        if (before && asked.state_epoch == before->state_epoch) return CoordinatorRecords{};  // a retry
        return CoordinatorRecords{
            led.record_of(key, fresh_snapshot(asked.state_epoch, std::max(asked.start_offset, kNoOffset)))};
      });
}

void ShareCoordinator::handle(const wire::DeleteShareGroupStateRequest& request,
                              Reply<wire::DeleteShareGroupStateResponse> reply) {
  run(request, std::move(reply), [](const LedShareStates& led, const ShareKey& key, const auto&, auto&) -> Records {
    return CoordinatorRecords{led.record_of(key, std::nullopt)};
  });
}

void ShareCoordinator::handle(const wire::ReadShareGroupStateSummaryRequest& request,
                              Reply<wire::ReadShareGroupStateSummaryResponse> reply) {
  run(request, std::move(reply), [](const LedShareStates& led, const ShareKey& key, const auto&, auto& out) -> Records {
    const Snapshot state = led.find(key) ? *led.find(key) : fresh_snapshot(0, kNoOffset);
    out.state_epoch = state.state_epoch;
    out.leader_epoch = state.leader_epoch;
    out.start_offset = state.start_offset;
    out.delivery_complete_count = state.delivery_complete_count;
    return CoordinatorRecords{};
  });
}

}  // namespace weir::broker
