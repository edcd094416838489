#include "broker/api/screen.h"

/// The guards of the APIs for transactions and idempotent producers.
namespace weir::broker {
namespace {

template <class Request>
Status require_transaction_and_group(const Access& access, const Request& body) {
  TRY(access.require(body.transactional_id));
  return access.rights.require(auth::Operation::read, auth::ResourceType::group, body.group_id);
}

}  // namespace

WEIR_GUARD(InitProducerId) {
  const wire::InitProducerIdResponse refused{.producer_epoch = -1};
  if (body.transactional_id) return screen::pass(access.require(*body.transactional_id), reply, refused);
  return access.rights.may_some(auth::Operation::write, auth::ResourceType::topic) ||  // KIP-679
         screen::pass(screen::require_on_cluster(access.rights, auth::Operation::idempotent_write), reply, refused);
}

/// The partitions are added together or not at all.
WEIR_GUARD(AddPartitionsToTxn) {
  if (access.request.version() >= 4)  // from the leaders of partitions, which have checked the producer
    return screen::pass(screen::require_on_cluster(access.rights, auth::Operation::cluster_action), reply);
  const ErrorCode of_id = access.require(body.v3_and_below_transactional_id).code();
  wire::AddPartitionsToTxnResponse refused;
  bool allowed = of_id == ErrorCode::none;
  for (const auto& topic : body.v3_and_below_topics) {
    const ErrorCode denial = of_id != ErrorCode::none ? of_id
                             : is_closed_topic(topic.name)
                                 ? ErrorCode::topic_authorization_failed
                                 : screen::judge_topic(access, auth::Operation::write, topic, false);
    allowed = allowed && denial == ErrorCode::none;
    auto& result = refused.results_by_topic_v3_and_below.emplace_back();
    result.name = topic.name;
    for (const PartitionId index : topic.partitions) {
      const ErrorCode other = access.request.image().partition({topic.name, index}) != nullptr
                                  ? ErrorCode::operation_not_attempted
                                  : ErrorCode::unknown_topic_or_partition;
      result.results_by_partition.push_back({index, wire_code(denial == ErrorCode::none ? other : denial)});
    }
  }
  return allowed || screen::respond(reply, std::move(refused));
}

WEIR_GUARD(AddOffsetsToTxn) { return screen::pass(require_transaction_and_group(access, body), reply); }
WEIR_GUARD(EndTxn) { return screen::pass(access.require(body.transactional_id), reply); }

WEIR_GUARD(TxnOffsetCommit) {
  if (const Status allowed = require_transaction_and_group(access, body); !allowed) {
    wire::TxnOffsetCommitResponse refused;
    screen::fail_topics(refused.topics, body.topics, allowed.code());
    return screen::respond(reply, std::move(refused));
  }
  screen::take_out_topics(access, auth::Operation::read, body.topics, reply, &wire::TxnOffsetCommitResponse::topics,
                          screen::Place::first, access.request.version() >= 6);
  return screen::pass_rest(body.topics, reply);
}

WEIR_GUARD(DescribeTransactions) {
  using Response = wire::DescribeTransactionsResponse;
  screen::take_out(body.transactional_ids, reply, &Response::transaction_states, screen::Place::as_asked,
                   [&](const std::string& id) {
                     return screen::unless(access.require(id), Response::TransactionState{.transactional_id = id});
                   });
  screen::amend(reply, [rights = access.rights](Response& response) {
    for (auto& transaction : response.transaction_states) screen::hide_topics(rights, transaction.topics);
  });
  return screen::pass_rest(body.transactional_ids, reply);
}

WEIR_GUARD(ListTransactions) {
  (void)body;
  screen::amend(reply, [rights = access.rights, operation = access.operation](wire::ListTransactionsResponse& r) {
    std::erase_if(r.transaction_states, [&](const auto& transaction) {
      return !rights.may(operation, auth::ResourceType::transactional_id, transaction.transactional_id);
    });
  });
  return true;
}

}  // namespace weir::broker
