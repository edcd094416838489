#include <algorithm>
#include <ranges>
#include <unordered_map>
#include <unordered_set>

#include "base/cluster/copy_mark.h"
#include "base/cluster/entity_setting.h"
#include "broker/api/handlers.h"
#include "broker/api/listing.h"
#include "replication/partition/leader.h"

namespace weir::broker {
namespace {

// ListOffsets timestamps with a special meaning (Kafka: ListOffsetsRequest).
constexpr int64_t kLatest = -1, kEarliest = -2, kMaxTimestamp = -3, kEarliestLocal = -4, kLatestTiered = -5,
                  kEarliestPendingUpload = -6;

/// Whether the version of ListOffsets has the timestamp.
bool knows(int16_t version, int64_t timestamp) {
  constexpr std::pair<int64_t, int16_t> kSince[] = {
      {kMaxTimestamp, 7}, {kEarliestLocal, 8}, {kLatestTiered, 9}, {kEarliestPendingUpload, 11}};
  for (const auto& [special, since] : kSince)
    if (timestamp == special) return version >= since;
  return timestamp >= kEarliest;
}

struct Pending {
  wire::ListOffsetsResponse response;
  size_t open = 1;
  Reply<wire::ListOffsetsResponse> reply;
  void done() {
    if (--open == 0) reply(std::move(response));
  }
};

/// KIP-207: the error while the high watermark of a new leader is behind the start of its epoch.
ErrorCode not_known_yet(int16_t version) {
  return version >= 5 ? ErrorCode::offset_not_available : ErrorCode::leader_not_available;
}

void list_one(const ApiRequest& request, const wire::ListOffsetsRequest& body, const std::string& topic,
              const wire::ListOffsetsRequest::ListOffsetsPartition& asked, const std::shared_ptr<Pending>& p, size_t t,
              size_t i) {
  auto& out = p->response.topics[t].partitions[i];
  auto fail = [&](ErrorCode code) { out.error_code = wire_code(code); };
  if (!knows(request.version(), asked.timestamp)) return fail(ErrorCode::unsupported_version);
  replication::Partition* partition = request.node.replicas.find({topic, asked.partition_index});
  if (!partition) {
    return fail(request.image().partition({topic, asked.partition_index}) ? ErrorCode::not_leader_or_follower
                                                                          : ErrorCode::unknown_topic_or_partition);
  }
  ErrorCode code = partition->check_leader_epoch(asked.current_leader_epoch, true);
  if (code != ErrorCode::none) return fail(code);
  Offset end = body.replica_id >= 0        ? partition->log_end_offset()
               : body.isolation_level == 1 ? partition->last_stable_offset()
                                           : partition->high_watermark();
  const ErrorCode too_early = body.replica_id >= 0 || partition->high_watermark_known()
                                  ? ErrorCode::none
                                  : not_known_yet(request.version());
  auto answer = [&](Offset offset, WallMillis timestamp, LeaderEpoch epoch) {
    out.offset = offset, out.timestamp = timestamp, out.leader_epoch = epoch;
  };
  const replication::TierPtr& tier = partition->tier();
  const auto answer_offset = [&](Offset offset) {
    const LeaderEpoch epoch = partition->log().epoch_of(offset).value_or(partition->leader_epoch());
    answer(offset, -1, offset < partition->local_start_offset() ? kNoLeaderEpoch : epoch);
  };
  switch (asked.timestamp) {
    case kLatest:
      if (too_early != ErrorCode::none) return fail(too_early);
      return answer(end, -1, partition->leader_epoch());
    case kEarliest:
      return answer_offset(partition->log_start_offset());
    case kEarliestLocal:
      return answer_offset(partition->local_start_offset());
    case kLatestTiered:
      return tier && tier->start < tier->end ? answer(tier->end - 1, -1, tier->last_epoch) : answer(-1, -1, -1);
    case kEarliestPendingUpload:
      // As in Kafka, the offset must be that of a record which the client may read.
      return tier && tier->end < end ? answer_offset(tier->end) : answer(-1, -1, -1);
    default:
      break;
  }
  ++p->open;
  auto found = [p, t, i, end, too_early](Result<log::TimestampOffset> at) {
    auto& slot = p->response.topics[t].partitions[i];
    if (!at)
      slot.error_code = wire_code(at.code());
    else if (at->offset >= 0 && at->offset < end)
      slot.offset = at->offset, slot.timestamp = at->timestamp, slot.leader_epoch = at->leader_epoch;
    else
      slot.error_code = wire_code(too_early);  // none found; a new leader may not know yet that one is committed
    p->done();
  };
  const Lifetime::Watch client = request.connection->session.input.watch();
  if (asked.timestamp == kMaxTimestamp)
    partition->offset_of_max_timestamp(found, client);
  else
    partition->offset_for_timestamp(asked.timestamp, end, found, client);
}

}  // namespace

WEIR_API(ListOffsets, list_offsets) {
  auto p = std::make_shared<Pending>();
  p->reply = std::move(reply);
  // A search by timestamp may read the disk, so a partition may be named only once, as in Kafka. The first pass over
  // the topics finds that out, and the second looks the offsets up.
  const size_t topics = body.topics.size();
  p->response.topics.resize(topics);
  struct Named {
    std::vector<PartitionId> partitions;
    bool sorted = false;
  };
  auto add = [request, p, topics, body = std::move(body),
              all = std::unordered_map<std::string, Named>()](size_t step) mutable {
    const size_t t = step % topics;
    const auto& topic = body.topics[t];
    Named& named = all[topic.name];
    if (step < topics) {
      for (const auto& asked : topic.partitions) named.partitions.push_back(asked.partition_index);
      return size_t{0};
    }
    if (!std::exchange(named.sorted, true)) std::ranges::sort(named.partitions);
    auto& out = p->response.topics[t];
    out.name = topic.name;
    out.partitions.resize(topic.partitions.size());
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const PartitionId index = out.partitions[i].partition_index = topic.partitions[i].partition_index;
      if (std::ranges::equal_range(named.partitions, index).size() > 1)
        out.partitions[i].error_code = wire_code(ErrorCode::invalid_request);
      else
        list_one(request, body, topic.name, topic.partitions[i], p, t, i);
    }
    return topic.partitions.size();
  };
  list_in_slices(request, 2 * topics, std::move(add), [p] { p->done(); });
}

WEIR_API(OffsetForLeaderEpoch, offset_for_leader_epoch) {
  wire::OffsetForLeaderEpochResponse response;
  for (const auto& topic : body.topics) {
    auto& out = response.topics.emplace_back();
    out.topic = topic.topic;
    for (const auto& asked : topic.partitions) {
      auto& part = out.partitions.emplace_back();
      part.partition = asked.partition;
      replication::Partition* partition = request.node.replicas.find({topic.topic, asked.partition});
      ErrorCode code = partition ? partition->check_leader_epoch(asked.current_leader_epoch, true)
                       : request.image().partition({topic.topic, asked.partition})
                           ? ErrorCode::not_leader_or_follower
                           : ErrorCode::unknown_topic_or_partition;
      // A consumer would take the end that a restore has reached so far for a truncation.
      if (code == ErrorCode::none && body.replica_id < 0 && partition->copy_mark().starts_with(kRestoreMark))
        code = ErrorCode::offset_not_available;
      part.error_code = wire_code(code);
      if (code != ErrorCode::none || asked.leader_epoch > partition->leader_epoch()) continue;  // its end is undefined
      log::EpochEnd end = replication::epoch_end_for_client(partition->log(), asked.leader_epoch,
                                                            partition->leader_epoch());
      part.leader_epoch = end.epoch;
      part.end_offset = end.end_offset;
    }
  }
  reply(std::move(response));
}

namespace {

struct Deletion {
  wire::DeleteRecordsResponse response;
  size_t open = 1;
  Reply<wire::DeleteRecordsResponse> reply;
  void done() {
    if (--open == 0) reply(std::move(response));
  }
};

/// Moves the log start of one partition to `to` (-1: the high watermark) on the whole ISR. Clients may not delete
/// records of internal topics, which belong to the coordinators, or of compacted topics, which hold the latest value of
/// each key, or of topics that keep the histories of entities. Kafka: ReplicaManager.deleteRecordsOnLocalLog,
/// Partition.deleteRecordsOnLeader.
void delete_records_of(Services& node, const TopicPartition& tp, Offset to, Duration timeout,
                       std::function<void(Result<Offset>)> done) {
  if (!node.image().partition(tp)) return done(ErrorCode::unknown_topic_or_partition);
  if (is_coordinator_topic(tp.topic)) return done(ErrorCode::invalid_topic_exception);
  replication::Partition* partition = node.replicas.find(tp);
  if (!partition || !partition->leads()) return done(ErrorCode::not_leader_or_follower);
  if (!partition->log().config().cleanup_delete) return done(ErrorCode::policy_violation);
  if (histories_of(node.image().config(replication::ConfigType::topic, tp.topic)) == Histories::whole)
    return done(ErrorCode::policy_violation);
  if (!partition->high_watermark_known() && (to == -1 || to > partition->high_watermark()))
    return done(ErrorCode::offset_not_available);
  partition->delete_records(to == -1 ? partition->high_watermark() : to, timeout, std::move(done));
}

}  // namespace

WEIR_API(DeleteRecords, delete_records) {
  auto p = std::make_shared<Deletion>();
  p->reply = std::move(reply);
  // As in Kafka, the last entry for a partition counts.
  std::unordered_set<TopicPartition> seen;
  for (auto& topic : std::views::reverse(body.topics)) {
    std::ranges::reverse(topic.partitions);
    std::erase_if(topic.partitions, [&](const auto& asked) {
      return !seen.insert({topic.name, asked.partition_index}).second;
    });
    std::ranges::reverse(topic.partitions);
  }
  // Allocate all slots first: the callbacks below refer to them by index.
  for (const auto& topic : body.topics) {
    auto& out = p->response.topics.emplace_back();
    out.name = topic.name;
    for (const auto& asked : topic.partitions) out.partitions.emplace_back().partition_index = asked.partition_index;
  }
  for (size_t t = 0; t < body.topics.size(); ++t) {
    for (size_t i = 0; i < body.topics[t].partitions.size(); ++i) {
      const auto& asked = body.topics[t].partitions[i];
      const TopicPartition tp{body.topics[t].name, asked.partition_index};
      auto ended = [p, t, i](Result<Offset> log_start) {
        auto& out = p->response.topics[t].partitions[i];
        out.low_watermark = log_start ? *log_start : -1;
        out.error_code = wire_code(log_start.code());
        p->done();
      };
      ++p->open;
      delete_records_of(request.node, tp, asked.offset, std::chrono::milliseconds(std::max(0, body.timeout_ms)), ended);
    }
  }
  p->done();
}

}  // namespace weir::broker
