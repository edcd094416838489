#include "broker/coordinators/txn/txn_participant.h"

#include "base/util/gather.h"
#include "broker/context/faults.h"
#include "broker/context/internal_topics.h"
#include "broker/context/services.h"
#include "broker/context/topic_creator.h"
#include "broker/context/wire_error.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/txn/txn_coordinator.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kAskTimeout = std::chrono::seconds(3);
/// Markers that one request may write: each takes memory until it is committed. A coordinator sends the rest again.
constexpr size_t kMarkersMax = 10'000;

/// The coordinator's answer as the error of an append.
ErrorCode append_error(ErrorCode error) {
  switch (error) {
    case ErrorCode::none:
    case ErrorCode::invalid_producer_id_mapping:
    case ErrorCode::transaction_abortable:
    case ErrorCode::invalid_request:
      return error;
    case ErrorCode::producer_fenced:
      return ErrorCode::invalid_producer_epoch;
    default:
      return ErrorCode::coordinator_not_available;
  }
}

std::map<TopicPartition, ErrorCode> errors_of(const TxnCoordinator::Added& result) {
  std::map<TopicPartition, ErrorCode> errors;
  for (const auto& topic : result.topic_results)
    for (const auto& p : topic.results_by_partition)
      errors[{topic.name, p.partition_index}] = static_cast<ErrorCode>(p.partition_error_code);
  return errors;
}

}  // namespace

replication::Partition* TxnParticipant::led(const TopicPartition& tp) const {
  replication::Partition* partition = node_->replicas.find(tp);
  return partition && partition->leads() ? partition : nullptr;
}

void TxnParticipant::admit(const TopicPartition& tp, const Writer& writer, Admitted then) {
  const Key key{tp, writer.producer.id};
  if (auto queue = queues_.find(key); queue != queues_.end()) {
    queue->second.appends.emplace_back(writer, std::move(then));
    return;
  }
  replication::Partition* partition = led(tp);
  if (!partition) return then(ErrorCode::not_leader_or_follower);
  const std::optional<log::ProducerInfo> known = partition->log().producer(writer.producer.id);
  if (known && known->epoch > writer.producer.epoch) return then(ErrorCode::invalid_producer_epoch);
  if (known && known->epoch == writer.producer.epoch && known->txn_first_offset) return then(ErrorCode::none);
  if (faults().transaction_not_verified && !writer.adds_partition) return then(ErrorCode::none);
  Queue& queue = queues_[key];
  queue.leader_epoch = partition->leader_epoch();
  queue.appends.emplace_back(writer, std::move(then));
  // A Produce request has batches for many partitions, which share one question.
  if (questions_.empty()) {
    node_->runtime.defer(lifetime_.guard([this] { send_questions(); }));
  }
  questions_[writer].push_back(tp);
}

void TxnParticipant::send_questions() {
  for (auto& [writer, partitions] : std::exchange(questions_, {})) {
    TxnCoordinator::Addition addition{
        writer.transactional_id, writer.producer.id, writer.producer.epoch, !writer.adds_partition, {}};
    for (const TopicPartition& tp : partitions) {
      if (addition.topics.empty() || addition.topics.back().name != tp.topic) addition.topics.push_back({tp.topic, {}});
      addition.topics.back().partitions.push_back(tp.partition);
    }
    auto answered = [this, id = writer.producer.id, partitions = partitions](const TxnCoordinator::Added& result) {
      const auto errors = errors_of(result);
      for (const TopicPartition& tp : partitions) {
        const auto error = errors.find(tp);
        on_answer({tp, id}, append_error(error == errors.end() ? ErrorCode::not_coordinator : error->second));
      }
    };
    const BrokerId coordinator = coordinator_of(node_->image(), kTransactionsTopic, writer.transactional_id);
    if (!node_->image().topic(kTransactionsTopic)) {
      // No producer has ever been given a transactional id, unless this node's metadata is behind.
      node_->topics.ensure(kTransactionsTopic, [answered](ErrorCode) { answered({}); });
    } else if (coordinator == kNoBroker) {
      answered({});
    } else if (coordinator == node_->node_id()) {
      node_->transactions.add(addition, kTxnVersion2, answered);
    } else {
      replication::call<wire::AddPartitionsToTxnResponse>(
          node_->peers, coordinator, replication::Lane::txn_verify,
          wire::AddPartitionsToTxnRequest{.transactions = {addition}}, wire::AddPartitionsToTxnRequest::kMaxVersion,
          kAskTimeout, [answered](Result<wire::AddPartitionsToTxnResponse> r) {
            answered(r && r->results_by_transaction.size() == 1 ? r->results_by_transaction[0]
                                                                : TxnCoordinator::Added{});
          });
    }
  }
}

void TxnParticipant::on_answer(const Key& key, ErrorCode error) {
  Queue queue = std::move(queues_.extract(key).mapped());
  const replication::Partition* partition = led(key.first);
  // What the coordinator said may be out of date if a marker, or another leader, has come in between.
  const bool valid = partition && partition->leader_epoch() == queue.leader_epoch && !queue.ended;
  const Writer asked = queue.appends.front().first;
  bool answered = valid || error != ErrorCode::none;
  for (auto& [writer, then] : queue.appends) {
    answered = answered && writer == asked;
    answered ? then(error) : admit(key.first, writer, std::move(then));
  }
}

void TxnParticipant::write_markers(const wire::WriteTxnMarkersRequest& request,
                                   Reply<wire::WriteTxnMarkersResponse> reply) {
  const Gather response(std::move(reply));
  size_t written = 0;
  for (const Marker& marker : request.markers) {
    const size_t m = response->markers.size();
    response->markers.push_back({marker.producer_id, {}});
    for (const auto& topic : marker.topics) {
      const size_t t = response->markers[m].topics.size();
      response->markers[m].topics.push_back({topic.name, {}});
      for (PartitionId index : topic.partition_indexes) {
        const size_t p = response->markers[m].topics[t].partitions.size();
        response->markers[m].topics[t].partitions.push_back({index, 0});
        if (++written > kMarkersMax) {
          response->markers[m].topics[t].partitions[p].error_code = error_number(ErrorCode::request_timed_out);
          continue;
        }
        write_marker({topic.name, index}, marker, [m, t, p, part = response.part()](ErrorCode error) {
          part->markers[m].topics[t].partitions[p].error_code = wire_code(error);
          part.done();
        });
      }
    }
  }
  response.seal();
}

void TxnParticipant::write_marker(const TopicPartition& tp, const Marker& marker, std::function<void(ErrorCode)> done) {
  if (!node_->image().partition(tp)) return done(ErrorCode::unknown_topic_or_partition);
  if (marker.producer_id < 0 || marker.producer_epoch < 0) return done(ErrorCode::invalid_request);
  if (!takes_transactions(tp.topic)) return done(ErrorCode::invalid_topic_exception);
  replication::Partition* partition = led(tp);
  if (!partition) return done(ErrorCode::not_leader_or_follower);
  if (marker.transaction_version >= kTxnVersion2) {
    // The marker has the epoch of the next transaction, which a late copy of it must not end.
    const std::optional<log::ProducerInfo> known = partition->log().producer(marker.producer_id);
    if (known && known->epoch == marker.producer_epoch && known->txn_first_offset)
      return done(ErrorCode::invalid_producer_epoch);
  } else if (auto queue = queues_.find({tp, marker.producer_id}); queue != queues_.end()) {
    queue->second.ended = true;
  }
  const log::TxnMarker end{marker.transaction_result, marker.coordinator_epoch};
  if (tp.topic == kOffsetsTopic)
    return node_->groups.end_transaction(tp.partition, {marker.producer_id, marker.producer_epoch}, end,
                                         std::move(done));
  const WallMillis time = marker.decided_ms > 0 ? marker.decided_ms : node_->runtime.wall_now();
  partition->produce(log::make_txn_marker(marker.producer_id, marker.producer_epoch, end, time), -1,
                     kMarkerCommitTimeout, log::PartitionLog::Origin::coordinator,
                     [done = std::move(done)](const Result<replication::ProduceOutcome>& r) { done(r.code()); });
}

}  // namespace weir::broker
