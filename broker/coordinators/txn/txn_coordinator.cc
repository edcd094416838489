#include "broker/coordinators/txn/txn_coordinator.h"

#include <algorithm>

#include "base/util/gather.h"
#include "broker/context/internal_topics.h"
#include "broker/context/services.h"
#include "broker/context/wire_error.h"

namespace weir::broker {
namespace {

template <class ErrorOf>
TxnCoordinator::Added result_of(const TxnCoordinator::Addition& addition, const ErrorOf& error_of) {
  TxnCoordinator::Added result{addition.transactional_id, {}};
  for (const auto& topic : addition.topics) {
    auto& out = result.topic_results.emplace_back();
    out.name = topic.name;
    for (PartitionId p : topic.partitions)
      out.results_by_partition.push_back({p, error_number(error_of(TopicPartition{topic.name, p}))});
  }
  return result;
}

bool is_state_name(const std::string& name) {
  for (int state = 0; state <= static_cast<int>(TxnState::complete_abort); ++state)
    if (name == txn_state_name(static_cast<TxnState>(state))) return true;
  return name == "PrepareEpochFence" || name == "Dead";  // Kafka has these, too
}

}  // namespace

void TxnCoordinator::run(const std::string& id, LedTransactions::Decide decide, LedTransactions::Decided done) {
  if (id.empty() || id.size() > kKeyBytesMax) return done(ErrorCode::invalid_request, {});
  const auto led = led_.find(node_->image(), id);
  led ? (*led)->run(id, std::move(decide), std::move(done)) : done(led.code(), {});
}

void TxnCoordinator::init(const wire::InitProducerIdRequest& request, Reply<wire::InitProducerIdResponse> reply) {
  auto done = [reply = std::move(reply)](ErrorCode error, const Transaction& txn) {
    const ProducerIdAndEpoch producer = error == ErrorCode::none ? txn.producer : ProducerIdAndEpoch{};
    reply({.error_code = error_number(error), .producer_id = producer.id, .producer_epoch = producer.epoch});
  };
  const int32_t timeout_ms = request.transaction_timeout_ms;
  if (!request.transactional_id->empty() && (timeout_ms <= 0 || timeout_ms > node_->config.transaction_max_timeout_ms))
    return done(ErrorCode::invalid_transaction_timeout, {});
  std::optional<ProducerIdAndEpoch> expected;
  if (request.producer_id != kNoProducerId) expected = {request.producer_id, request.producer_epoch};
  run(
      *request.transactional_id,
      [=](const Transaction* txn, const TxnContext& c) { return init_producer(txn, expected, timeout_ms, c); }, done);
}

void TxnCoordinator::add(const Addition& addition, int16_t version, Reply<Added> reply) {
  std::set<TopicPartition> partitions;
  for (const auto& topic : addition.topics)
    for (PartitionId p : topic.partitions) partitions.insert({topic.name, p});
  auto refusal = [this](const TopicPartition& tp) {
    if (!takes_transactions(tp.topic)) return ErrorCode::topic_authorization_failed;  // as in Kafka
    return node_->image().partition(tp) ? ErrorCode::none : ErrorCode::unknown_topic_or_partition;
  };
  if (!std::ranges::all_of(partitions, [&](const auto& tp) { return refusal(tp) == ErrorCode::none; })) {
    return reply(result_of(addition, [&](const TopicPartition& tp) {
      return refusal(tp) == ErrorCode::none ? ErrorCode::operation_not_attempted : refusal(tp);
    }));
  }
  const ProducerIdAndEpoch producer{addition.producer_id, addition.producer_epoch};
  run(
      addition.transactional_id,
      [=, verify = addition.verify_only](const Transaction* txn, const TxnContext& c) {
        return verify ? TxnDecision{check_producer(txn, producer)}
                      : add_partitions(txn, producer, partitions, version, c);
      },
      [addition, reply = std::move(reply)](ErrorCode error, const Transaction& txn) {
        reply(result_of(addition, [&](const TopicPartition& tp) {
          return error != ErrorCode::none || txn.partitions.contains(tp) ? error : ErrorCode::transaction_abortable;
        }));
      });
}

void TxnCoordinator::add_offsets(const wire::AddOffsetsToTxnRequest& request,
                                 Reply<wire::AddOffsetsToTxnResponse> reply) {
  const TopicPartition tp{kOffsetsTopic, coordinator_partition(node_->image(), kOffsetsTopic, request.group_id)};
  if (tp.partition < 0) return reply({.error_code = error_number(ErrorCode::coordinator_not_available)});
  const ProducerIdAndEpoch producer{request.producer_id, request.producer_epoch};
  run(
      request.transactional_id,
      [=](const Transaction* txn, const TxnContext& c) { return add_partitions(txn, producer, {tp}, 0, c); },
      [reply = std::move(reply)](ErrorCode error, const Transaction&) { reply({.error_code = error_number(error)}); });
}

void TxnCoordinator::end(const wire::EndTxnRequest& request, int16_t version, Reply<wire::EndTxnResponse> reply) {
  // An unknown producer below the floor comes from a cluster whose topics this one has taken over, which has fenced it.
  // Flink commits the last transaction of a savepoint again, and continues if it is fenced, but not if it is unknown.
  const bool is_left_behind = request.producer_id >= 0 && request.producer_id < node_->image().producer_id_floor;
  run(
      request.transactional_id,
      [=](const Transaction* txn, const TxnContext& c) {
        TxnDecision decision = end_transaction(txn, {request.producer_id, request.producer_epoch}, request.committed,
                                               version, c);
        if (is_left_behind && decision.error == ErrorCode::invalid_producer_id_mapping)
          decision.error = ErrorCode::producer_fenced;
        return decision;
      },
      [reply = std::move(reply)](ErrorCode error, const Transaction& txn) {
        const ProducerIdAndEpoch producer = error == ErrorCode::none ? txn.next_producer() : ProducerIdAndEpoch{};
        reply({.error_code = error_number(error), .producer_id = producer.id, .producer_epoch = producer.epoch});
      });
}

void TxnCoordinator::describe(const wire::DescribeTransactionsRequest& request,
                              Reply<wire::DescribeTransactionsResponse> reply) {
  const Gather response(std::move(reply));
  for (const std::string& id : distinct(request.transactional_ids)) {
    const size_t at = response->transaction_states.size();
    response->transaction_states.emplace_back().transactional_id = id;
    run(
        id,
        [](const Transaction* txn, const TxnContext&) {
          return TxnDecision{txn ? ErrorCode::none : ErrorCode::transactional_id_not_found};
        },
        [at, part = response.part()](ErrorCode error, const Transaction& txn) {
          auto& out = part->transaction_states[at];
          out.error_code = error_number(error);
          if (error != ErrorCode::none) return part.done();
          out.transaction_state = txn_state_name(txn.state);
          out.transaction_timeout_ms = txn.timeout_ms;
          out.transaction_start_time_ms = txn.started_ms;
          out.producer_id = txn.producer.id;
          out.producer_epoch = txn.producer.epoch;
          const wire::TransactionLogValue record = txn.to_record();
          for (const auto& topic : *record.transaction_partitions)
            out.topics.push_back({topic.topic, topic.partition_ids});
          part.done();
        });
  }
  response.seal();
}

void TxnCoordinator::list(const wire::ListTransactionsRequest& request, std::function<bool()> abandoned,
                          Reply<wire::ListTransactionsResponse> reply) {
  wire::ListTransactionsResponse response;
  const std::set<std::string> states(request.state_filters.begin(), request.state_filters.end());
  const std::set<ProducerId> producers(request.producer_id_filters.begin(), request.producer_id_filters.end());
  std::ranges::remove_copy_if(states, std::back_inserter(response.unknown_state_filters), is_state_name);
  const WallMillis now = node_->runtime.wall_now();
  for (const auto& [partition, led] : led_.all()) {
    if (!led->loaded()) return reply({.error_code = error_number(ErrorCode::coordinator_load_in_progress)});
    for (const auto& [id, txn] : led->transactions()) {
      if (!states.empty() && !states.contains(txn_state_name(txn.state))) continue;
      if (!producers.empty() && !producers.contains(txn.producer.id)) continue;
      if (request.duration_filter >= 0 && now - txn.started_ms <= request.duration_filter) continue;
      response.transaction_states.push_back({id, txn.producer.id, txn_state_name(txn.state)});
    }
  }
  if (request.transactional_id_pattern.value_or("").empty()) return reply(std::move(response));
  auto ids = std::make_shared<std::vector<std::string>>();
  for (const auto& listed : response.transaction_states) ids->push_back(listed.transactional_id);
  auto all = std::make_shared<wire::ListTransactionsResponse>(std::move(response));
  auto found = [all, reply = std::move(reply)](const Result<std::vector<size_t>>& matches) {
    if (!matches) return reply({.error_code = wire_code(matches.code())});
    auto states = std::exchange(all->transaction_states, {});
    for (const size_t index : *matches) all->transaction_states.push_back(std::move(states[index]));
    reply(std::move(*all));
  };
  search_->find(*request.transactional_id_pattern, std::move(ids), std::move(found), std::move(abandoned));
}

}  // namespace weir::broker
